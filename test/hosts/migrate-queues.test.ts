import { beforeAll } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { describeMigration } from './migration/scenarios.js';
import { enablePlugins } from './migration/scene.js';

// test/upgrade-hosts/migrated-release.test.ts runs the same scenarios with mirrored queues.
withLab('trixie', 'migrate-queues', (lab) => {
  beforeAll(() => enablePlugins(lab()));
  describeMigration(lab);
});
