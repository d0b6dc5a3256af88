import { withLab } from '../lab/with-lab.js';
import { restoreOntoNewMachines } from './new-machines-restore.js';

withLab('trixie', 'a restore onto new machines', (lab) => restoreOntoNewMachines(lab, { size: 2 }));
