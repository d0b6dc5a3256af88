import { describeOperations } from './operations.js';

describeOperations('forky', '4.3.6');
