import { describeOperations } from './operations.ts';

describeOperations('bullseye', '3.8.9');
