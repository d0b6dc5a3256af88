// A shovel runs on the node that stored it, and that node matters twice:
// - A classic source on another node can miss the last acknowledgements of a shovel, and keeps those messages too.
// - If the node dies, the shovel starts again on another and counts from zero. If a classic target has died with it,
//   the last messages of the source are then refused until the count is full.

import { type ManagementApi, path } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import { getDefinition, isLowLimit } from '../../queues/rules/delivery-limit.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { countsRefusals } from '../../queues/rules/shovel-losses.ts';

/** Returns the API of a node that suits the shovels; undefined if none is known to answer. Throws API errors. */
export async function findShovelApi(
  cluster: Cluster,
  vhost: string,
  source: QueueFacts,
  target: QueueFacts,
): Promise<ManagementApi | undefined> {
  const avoidsTarget = refusalsCost(source, target, (await cluster.version()).rabbitmq);
  if (!avoidsTarget && source.type !== 'classic') return cluster.api;
  const rows = await listNodes(cluster.api, ['name', 'running', 'being_drained']).catch(asUnknown);
  if (rows === undefined) return undefined;
  if (rows.length === 1) return cluster.api;
  const queue = avoidsTarget ? target : source;
  const home = queue.definition.node ?? (await getDefinition(cluster.api, vhost, queue.name)).node;
  const suits = ({ name }: { readonly name: string }) =>
    (avoidsTarget ? name !== home : name === home) &&
    rows.some((row) => row.name === name && row.running && !row.being_drained);
  if (suits(await cluster.answering())) return cluster.api;
  const others = (await cluster.members()).filter(suits);
  const reached = await Promise.all(others.map(({ api }) => answers(api)));
  return others[reached.indexOf(true)]?.api;
}

export const answers = async (api: ManagementApi): Promise<boolean> =>
  (await api.request('GET', path`whoami`).catch(asUnknown)) !== undefined;

/** True if the target refuses messages while its node is down, and each refusal brings them nearer to a delivery limit. */
export const refusalsCost = (source: QueueFacts, target: QueueFacts, version: string): boolean =>
  target.type === 'classic' && isLowLimit(source.deliveryLimit) && countsRefusals(version);
