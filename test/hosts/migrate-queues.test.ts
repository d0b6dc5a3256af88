import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { describeBackups } from './migration/backups.ts';
import { describeChanges } from './migration/changes.ts';
import { describeHashKeys } from './migration/hash-keys.ts';
import { describeLosses } from './migration/losses.ts';
import { describeRoutes } from './migration/routes.ts';
import { describeMigration } from './migration/scenarios.ts';
import { enablePlugins } from './migration/scene.ts';
import { describeStoredMigrations } from './migration/stored.ts';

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
