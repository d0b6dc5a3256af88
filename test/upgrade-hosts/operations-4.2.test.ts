import { describeOperations } from './operations.js';

describeOperations('4.2', '4.2.5', 'otw');
