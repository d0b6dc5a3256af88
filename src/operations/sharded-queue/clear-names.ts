import { parseJson } from '../../api/json.ts';
import { deleteQueue } from '../../api/queues.ts';
import { declareQueue, type QueueDefinition } from '../../api/topology.ts';
import { readMemberView } from '../../cluster/member-states.ts';
import { CheckFailed, Unavailable } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { strayReplicaDeletion } from '../../runs/migration/stray-replicas.ts';
import { linesFromAnyNode } from '../../runs/steps/broker-calls.ts';
import { isStillEmpty, layoutOf, readShards } from './topology.ts';

/**
 * A node that missed the deletion of a quorum shard keeps a replica, which could overwrite the next queue of that name.
 * The node tool removes it. Without one, another declaration and deletion take it along, unless it crashes that queue.
 * Throws CheckFailed unless all members are together, and API errors.
 */
export async function clearNames({ cluster, plan, signal, commands }: Engine): Promise<void> {
  const { api } = cluster;
  const layout = layoutOf(plan);
  const existing = new Set((await readShards(api, layout)).map(({ name }) => name));
  const missing = layout.shards
    .map(({ name, definition }) => ({ name, body: parseJson(definition, true) as QueueDefinition }))
    .filter(({ name, body }) => !existing.has(name) && body.arguments?.['x-queue-type'] === 'quorum');
  const names = missing.map(({ name }) => name);
  for (const { name, body } of missing) {
    const view = await readMemberView(api, { signal });
    if (view === undefined) throw new Unavailable('the HTTP API does not show which nodes are running');
    if (view.missing.length > 0 || view.split?.length)
      throw new CheckFailed(`queue ${name} is not declared again, because a member's old replica could overwrite it`, {
        hint: `Exchange ${layout.name} stays deleted for now. When all nodes are running and connected: ${commands().abort}`,
      });
    if (name === names[0]) await linesFromAnyNode(cluster, strayReplicaDeletion(layout.vhost, names));
    await declareQueue(api, layout.vhost, name, body);
    // A client may already publish to the shard by its name.
    const declared = { name, type: 'quorum', state: 'running', arguments: body.arguments ?? {}, messages: 0 };
    if (await isStillEmpty(api, layout.vhost, async () => [declared])) await deleteQueue(api, layout.vhost, name);
  }
}
