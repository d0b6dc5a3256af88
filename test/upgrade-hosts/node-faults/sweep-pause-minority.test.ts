import { describeFaults } from './describe-faults.js';

describeFaults('pause_minority');
