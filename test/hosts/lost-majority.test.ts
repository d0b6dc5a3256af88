import { withLab } from '../lab/with-lab.ts';
import { disasters } from './advice/disasters.ts';

// The other disasters are sweeps: test/hosts/advice/disasters-*.test.ts.
withLab('trixie', 'repair-node --gone', (lab) => disasters(lab, 'a lost majority'));
