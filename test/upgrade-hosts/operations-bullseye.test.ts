import { describeOperations } from './operations.js';

describeOperations('bullseye', '3.8.9');
