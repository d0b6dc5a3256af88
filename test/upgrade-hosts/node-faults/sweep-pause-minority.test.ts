import { describeFaults } from './describe-faults.ts';

describeFaults('pause_minority');
