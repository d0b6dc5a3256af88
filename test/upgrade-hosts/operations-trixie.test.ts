import { describeOperations } from './operations.js';

describeOperations('trixie', '4.0.5');
