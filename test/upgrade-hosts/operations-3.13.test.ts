import { describeOperations } from './operations.js';

describeOperations('3.13', '3.13.7', 'oth');
