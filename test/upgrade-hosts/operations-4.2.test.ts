import { describeOperations } from './operations.ts';

describeOperations('4.2', '4.2.5', 'otw');
