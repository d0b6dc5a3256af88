import { describeOperations } from './operations.ts';

describeOperations('3.13', '3.13.7', 'oth');
