// Reads the objects of the virtual hosts that a migration is planned for, with one list of each kind.

import { consumerItems } from '../../../api/connections.ts';
import { allGiven } from '../../../api/given.ts';
import type { ManagementApi } from '../../../api/management-api.ts';
import { listVhostPermissions } from '../../../api/permissions.ts';
import { listPolicies } from '../../../api/policies.ts';
import { listEveryQueue, listQueues, type Queue } from '../../../api/queues.ts';
import { systemClock } from '../../../async/clock.ts';
import { collectItems } from '../../../async/items.ts';
import { mapSideBySide } from '../../../async/side-by-side.ts';
import { withClusterWideLists } from '../../../cluster/cluster-wide-lists.ts';
import { sharingReads } from '../../../cluster/vhosts.ts';
import { listRouting, routesOf } from '../../../queues/rules/routes.ts';
import { countColumns, findWithheld } from '../../../queues/withheld-messages.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { sampleBacklogs } from '../../vhosts/oversized-messages.ts';

/** Returns the objects of each of these virtual hosts, in their order. Throws API errors. */
export async function readVhostObjects(
  api: ManagementApi,
  names: readonly string[],
  { version, hasStatistics }: { readonly version: string; readonly hasStatistics: boolean },
) {
  const view = names.length > 1 ? sharingReads(withClusterWideLists(api)) : undefined;
  return mapSideBySide(names, async (name) => {
    const shared = view && (await readLists(view, name, hasStatistics));
    // Every virtual host has exchanges. One that the lists omit is asked itself, so that it cannot pass for empty.
    const lists = shared?.exchanges.length ? shared : await readLists(api, name, hasStatistics);
    const { statistics, policies, operatorPolicies, permissions, consumers } = lists;
    const [queues, routes] = [withStatistics(lists.queues, statistics), routesOf(lists, policies)];
    // A migration writes all these again, some after it has deleted them.
    allGiven('queue', queues);
    allGiven('policy', [...policies, ...operatorPolicies]);
    allGiven('permission', permissions);
    for (const { bindings } of routes.values()) allGiven('binding', bindings);
    const withheld = await findWithheld(api, name, queues, hasStatistics ? systemClock.sleep : undefined);
    const sized = hasFeature(version, 'shovels_drop_oversized_messages') ? queues : [];
    const backlogs = await sampleBacklogs(api, name, sized, systemClock.sleep, statistics);
    return { name, queues, withheld, backlogs, policies, operatorPolicies, permissions, consumers, routes };
  });
}

const currentColumns = ['type', 'durable', 'auto_delete', 'exclusive', 'arguments', 'policy', ...countColumns, 'state'];
const slowColumns = [
  ...['messages', 'message_bytes', 'policy', 'operator_policy'],
  ...['slave_nodes', 'synchronised_slave_nodes'],
];

async function readLists(api: ManagementApi, vhost: string, hasStatistics: boolean) {
  const [queues, statistics, policies, operatorPolicies, permissions, consumers, routing] = await Promise.all([
    listEveryQueue(api, vhost, currentColumns),
    hasStatistics ? listQueues(api, vhost, slowColumns) : [],
    listPolicies(api, vhost),
    listPolicies(api, vhost, 'operator-policies'),
    listVhostPermissions(api, vhost),
    hasStatistics ? collectItems(consumerItems(api, vhost)) : [],
    listRouting(api, vhost),
  ]);
  return { queues, statistics, policies, operatorPolicies, permissions, consumers, ...routing };
}

/** Definitions and counts are current. The statistics, which are seconds old, add sizes, mirrors and policy names. */
function withStatistics(queues: readonly Queue[], statistics: readonly Queue[]): readonly Queue[] {
  const byName = new Map(statistics.map((queue) => [queue.name, queue]));
  return queues.map((queue) => {
    const { messages: sampled, ...known }: Queue = byName.get(queue.name) ?? {};
    const size = Number(known.message_bytes) / Number(sampled);
    const bytes = queue.messages === 0 ? 0 : Math.round(Number(queue.messages) * size);
    return {
      // 4.x omits a policy that a queue does not have.
      ...(known.message_bytes !== undefined && { policy: null, operator_policy: null }),
      ...known,
      // Only a queue that does not answer has neither a state nor a count.
      ...(queue.messages === undefined && { state: 'down' }),
      ...queue,
      message_bytes: Number.isFinite(bytes) ? bytes : undefined,
    };
  });
}
