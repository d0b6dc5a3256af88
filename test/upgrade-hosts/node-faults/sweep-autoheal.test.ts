import { describeFaults } from './describe-faults.js';

describeFaults('autoheal');
