import { withLab } from '../../lab/with-lab.ts';
import { disasters } from './disasters.ts';

withLab('3.13', 'damaged data and a lost majority with Mnesia', (lab) => disasters(lab));
