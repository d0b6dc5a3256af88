import { describeFaults } from './describe-faults.ts';

describeFaults('4.2');
