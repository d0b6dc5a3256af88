import { describeOperations } from './operations.ts';

describeOperations('forky', '4.3.6');
