import type { ManagementApi } from '../api/management-api.js';
import { listQueueRecords, type Queue } from '../api/queues.js';
import { readMemberStates } from '../cluster/member-states.js';
import { asUnknown } from '../errors.js';
import { counted } from '../format/prose.js';
import { commandToType } from '../text/advice.js';

/**
 * Warns before a deletion that a node would miss. Its replica keeps the name and the longer log, so it can win the
 * election of a new queue. If the server does not tell, the warning says that. Throws only Interrupted.
 */
export async function checkDeletion(
  api: ManagementApi,
  vhost: string,
  names: readonly string[],
): Promise<readonly { readonly level: 'warning'; readonly problem: string; readonly advice: string }[]> {
  const [records, states] = await Promise.all([
    listQueueRecords(api, vhost, ['type', 'members', 'online']).catch(asUnknown),
    readMemberStates(api),
  ]);
  const warning = (problem: string) => {
    const advice = `Declare a deleted queue again only when every node is back in the cluster, or use another name. Check: ${commandToType('health')}`;
    return [{ level: 'warning', problem, advice } as const];
  };
  const danger = 'A replica that returns can overwrite a new queue of the same name, with its messages';
  if (states?.split?.length) return warning(`a partition has split off ${states.split.join(', ')}. ${danger}`);

  // Before 3.13, a record may lack the replicas. Then every missing member may have one.
  const missingOf = ({ members, online }: Queue) =>
    Array.isArray(members) && Array.isArray(online)
      ? members.filter((node) => !online.includes(node))
      : states?.missing.filter((node) => members?.includes(node) ?? true);
  const wanted = new Set<string | undefined>(names);
  const replicated = records?.filter(({ name, type }) => wanted.has(name) && (type === 'quorum' || type === 'stream'));
  if (replicated === undefined || replicated.some((queue) => missingOf(queue) === undefined))
    return warning(`HTTP does not show whether a replica is missing. ${danger}`);
  const exposed = replicated.filter((queue) => missingOf(queue)?.length);
  if (exposed[0] === undefined) return [];
  const nodes = [...new Set(exposed.flatMap((queue) => missingOf(queue) ?? []))].toSorted();
  const others = exposed.length > 1 ? ` and of ${counted(exposed.length - 1, 'other')}` : '';
  return warning(
    `a replica of queue ${JSON.stringify(exposed[0].name)}${others} is missing on ${nodes.join(', ')}. ${danger}`,
  );
}
