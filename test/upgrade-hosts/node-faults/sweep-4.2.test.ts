import { describeFaults } from './describe-faults.js';

describeFaults('4.2');
