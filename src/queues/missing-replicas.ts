import type { ManagementApi } from '../api/management-api.ts';
import { listDownQueues, listQueueRecords, listQueues, type Queue } from '../api/queues.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { readMemberView } from '../cluster/member-states.ts';
import { asUnknown } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { type Loss, queueObject } from './loss.ts';
import { lacksReplicas } from './queue-replicas.ts';

// A node that is away misses a deletion. Its replica keeps the name and the longer log, so it can win the election of a
// new queue. The files of a classic queue return if the whole virtual host is deleted and added again.

/** The losses of deleting these queues, of which the name and the type suffice. Throws API errors. */
export async function replicasLeftBehind(
  api: ManagementApi,
  vhost: string,
  queues: readonly Queue[],
): Promise<readonly Loss[]> {
  const replicated = queues.filter(({ type }) => type === 'quorum' || type === 'stream');
  if (replicated.length === 0) return [];
  const away = await readAway(api).catch(asUnknown);
  if (away?.length === 0) return [];
  const names = new Set(replicated.map(({ name }) => name));
  // Before 3.13, only the statistics have the replicas.
  const listed = replicated.some(lacksReplicas)
    ? await listQueues(api, vhost, ['type', 'members', 'online'])
    : replicated;
  return listed.flatMap(({ name = '', members, online }) => {
    const offline = Array.isArray(online) ? members?.filter((node) => !online.includes(node)) : undefined;
    const missing = away?.filter((node) => !Array.isArray(members) || members.includes(node)) ?? offline;
    return names.has(name) ? copyLeftBehind(vhost, name, missing) : [];
  });
}

/** The losses of deleting these virtual hosts. Throws API errors. */
export async function copiesLeftBehind(api: ManagementApi, vhosts: readonly string[]): Promise<readonly Loss[]> {
  const away = vhosts.length === 0 ? [] : await readAway(api);
  if (away?.length === 0) return [];
  const columns = ['type', 'node', 'members'];
  const losses = await mapSideBySide(vhosts, async (vhost) => {
    const lists = await Promise.all([listDownQueues(api, vhost, columns), listQueueRecords(api, vhost, columns)]);
    return [...new Map(lists.flat().map((queue) => [queue.name ?? '', queue]))].flatMap(([name, queue]) => {
      const places = queue.type === 'classic' && queue.node ? [queue.node] : queue.members;
      const missing = away?.filter((node) => !Array.isArray(places) || places.includes(node));
      return copyLeftBehind(vhost, name, missing);
    });
  });
  return losses.flat();
}

/** `nodes` are the members that have a copy of the queue and are away; undefined if that is unknown. */
export function copyLeftBehind(vhost: string, name: string, nodes: readonly string[] | undefined): readonly Loss[] {
  if (nodes?.length === 0) return [];
  const cause = nodes ? `its copy on ${nodes.join(', ')} is out of reach` : 'it is unknown whether all its nodes run';
  return [
    {
      object: queueObject(vhost, name),
      effect: `${cause}. The deleted messages can return later, and replace those of a new queue of the same name`,
      avoid: `Wait until every node is back in the cluster, or remove a node that is lost for good. To see the nodes: ${commandToType('health')}`,
    },
  ];
}

/** The members that are down or in another partition. Needs the tag monitoring. Throws API errors. */
async function readAway(api: ManagementApi): Promise<readonly string[] | undefined> {
  const view = await readMemberView(api, { deadline: 30_000 });
  return view && [...view.missing, ...(view.split ?? [])];
}
