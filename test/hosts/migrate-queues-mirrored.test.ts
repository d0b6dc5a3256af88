import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { describeLosses } from './migration/losses.js';
import { describeRoutes } from './migration/routes.js';
import { enablePlugins } from './migration/scene.js';
import { runningMembers } from './states.js';

withLab('bookworm', 'migrate-queues with mirrored queues on three nodes', (lab) => {
  beforeAll(async () => {
    const seen = await Promise.all(lab().hosts.map((host) => runningMembers(host)));
    if (seen.some((members) => members.length !== 3)) {
      await lab().reset();
      await lab().formCluster();
    }
    return enablePlugins(lab());
  });

  describeLosses(lab);
  describe('routes', () => describeRoutes(lab));
});
