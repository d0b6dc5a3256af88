import { withLab } from '../../lab/with-lab.js';
import { disasters } from './disasters.js';

withLab('3.13', 'damaged data and a lost majority with Mnesia', (lab) => disasters(lab));
