import { withOwnLab } from '../../lab/with-own-lab.js';
import { disasters } from './disasters.js';

withOwnLab({ suite: 'forky', hosts: 3, prefix: 'dk' }, 'damaged data and a lost majority with Khepri', (lab) =>
  disasters(lab),
);
