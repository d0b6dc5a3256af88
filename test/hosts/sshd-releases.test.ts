import { describe } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { runsTier } from '../tiers.js';
import { describeSshd } from './sshd-of-hosts.js';

// OpenSSH 10.0, and 9.2 where all is taken; those of Debian 11 and of what comes after 13 are in test/upgrade-hosts/mirrored-release.test.ts and khepri-release.test.ts.
describe.each(runsTier('all') ? ['bookworm', 'trixie'] : ['trixie'])('%s', (suite) =>
  withLab(suite, 'ssh2 and the system’s ssh', describeSshd),
);
