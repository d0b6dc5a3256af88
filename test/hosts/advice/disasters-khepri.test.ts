import { withOwnLab } from '../../lab/with-own-lab.ts';
import { disasters } from './disasters.ts';

withOwnLab({ suite: 'forky', hosts: 3, prefix: 'dk' }, 'damaged data and a lost majority with Khepri', (lab) =>
  disasters(lab),
);
