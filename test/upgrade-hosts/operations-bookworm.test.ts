import { describeOperations } from './operations.ts';

describeOperations('bookworm', '3.10.8');
