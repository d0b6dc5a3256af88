import { withLab } from '../../lab/with-lab.js';
import { disasters } from './disasters.js';

withLab('forky', 'damaged data and a lost majority with Khepri', (lab) => disasters(lab));
