import { withLab } from '../lab/with-lab.ts';
import { restoreOntoNewMachines } from './new-machines-restore.ts';

withLab('trixie', 'a restore onto new machines', (lab) => restoreOntoNewMachines(lab, { size: 2 }));
