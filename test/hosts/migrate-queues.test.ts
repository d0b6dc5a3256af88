import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { runsTier } from '../tiers.js';
import { describeLosses } from './migration/losses.js';
import { describeMigration } from './migration/scenarios.js';
import { enablePlugins } from './migration/scene.js';

// test/upgrade-hosts/migrated-release.test.ts runs the same scenarios with mirrored queues.
for (const suite of runsTier('all') ? ['trixie', 'forky'] : ['trixie'])
  withLab(suite, 'migrate-queues', (lab) => {
    beforeAll(() => enablePlugins(lab()));
    describe('runs', () => describeMigration(lab));
    describeLosses(lab);
  });
