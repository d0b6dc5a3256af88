import { beforeAll, describe } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { describeLosses } from './migration/losses.ts';
import { describeRoutes } from './migration/routes.ts';
import { enablePlugins } from './migration/scene.ts';
import { runningMembers } from './states.ts';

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
