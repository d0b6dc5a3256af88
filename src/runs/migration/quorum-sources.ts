// A quorum queue publishes its count late, and the broker deletes it even if it has messages.

import { setConnectionLimit } from '../../api/limits.ts';
import { allEmpty, type Emptiness } from '../../queues/prove-empty.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { connectionsIn, hasNoUser } from '../vhosts/connections.ts';
import { refuseAllConnections } from './access.ts';
import { awaitQuorumCounts } from './counts.ts';
import { askIfEmpty } from './empty-queues.ts';
import type { MigrationRun } from './migration-run.ts';
import { typesOf } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';

export const wasQuorum = (queue: PlannedQueue): boolean => typesOf(queue).from === 'quorum';

/**
 * Refuses all connections, and then answers whether the queues are empty. A fetch proves that at once for the `quorum`
 * queues among them, but it needs a connection, which a link can use too.
 */
export async function closeAndProve(
  run: MigrationRun,
  names: readonly string[],
  quorum: readonly string[],
): Promise<ReadonlyMap<string, Emptiness>> {
  const { vhost } = run.record;
  let isProven = true;
  if (quorum.length > 0) {
    const beforeFetch = () => setConnectionLimit(run.api, vhost, undefined);
    const areEmpty = allEmpty(await askIfEmpty(run, quorum, { by: 'fetch', beforeFetch })) === true;
    await setConnectionLimit(run.api, vhost, 0);
    const hasLinks = (await connectionsIn(run, vhost, [])).some(hasNoUser);
    isProven = areEmpty && !hasLinks;
  }
  await refuseAllConnections(run, vhost);
  const { directCounts } = run;
  // AMQP cannot count in a closed virtual host, so its last count stands. The node tool can.
  if (directCounts?.way === 'amqp') {
    if (isProven)
      return askIfEmpty(
        run,
        names.filter((name) => !quorum.includes(name)),
        { by: 'proven' },
      );
    await directCounts.giveUp();
  } else if (!isProven && directCounts?.way === undefined) await awaitQuorumCounts(run);
  return askIfEmpty(run, names, { by: 'proven' });
}

export const quorumWithoutLimit = ({ version }: MigrationRun): Settings => ({
  'x-queue-type': 'quorum',
  ...(hasFeature(version, 'default_delivery_limit') && { 'x-delivery-limit': -1 }),
});
