import { describe } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { describeSshd } from './sshd-of-hosts.ts';

// Tests OpenSSH 10.0, and 9.2 in the sweeps. In test/upgrade-hosts, mirrored-release.test.ts tests the sshd of Debian
// 11, and khepri-release.test.ts that of the release after Debian 13.
describe.each(runsTier('all') ? ['bookworm', 'trixie'] : ['trixie'])('%s', (suite) =>
  withLab(suite, 'ssh2 and the system’s ssh', describeSshd),
);
