import { describeOperations } from './operations.ts';

describeOperations('trixie', '4.0.5');
