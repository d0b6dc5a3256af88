import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { describeLosses } from './migration/losses.js';
import { describeMigration } from './migration/scenarios.js';
import { enablePlugins } from './migration/scene.js';

// test/upgrade-hosts/migrated-release.test.ts runs the same scenarios with mirrored queues.
withLab('trixie', 'migrate-queues', (lab) => {
  beforeAll(() => enablePlugins(lab()));
  describe('runs', () => describeMigration(lab));
  describeLosses(lab);
});
