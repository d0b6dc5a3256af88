import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { runsTier } from '../runner/tiers.js';
import { describeBackups } from './migration/backups.js';
import { describeChanges } from './migration/changes.js';
import { describeHashKeys } from './migration/hash-keys.js';
import { describeLosses } from './migration/losses.js';
import { describeRoutes } from './migration/routes.js';
import { describeMigration } from './migration/scenarios.js';
import { enablePlugins } from './migration/scene.js';
import { describeStoredMigrations } from './migration/stored.js';

// test/upgrade-hosts/migrated-release.test.ts runs the same scenarios with mirrored queues.
for (const suite of runsTier('all') ? ['3.13', 'trixie', '4.2', 'forky'] : ['trixie'])
  withLab(suite, 'migrate-queues', (lab) => {
    beforeAll(() => enablePlugins(lab()));
    describe('runs', () => describeMigration(lab));
    describe('change-queue', () => describeChanges(lab));
    describeLosses(lab);
    describe('routes', () => describeRoutes(lab));
    describeStoredMigrations(lab);
    describeBackups(lab);
    describeHashKeys(lab);
  });
