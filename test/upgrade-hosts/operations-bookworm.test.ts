import { describeOperations } from './operations.js';

describeOperations('bookworm', '3.10.8');
