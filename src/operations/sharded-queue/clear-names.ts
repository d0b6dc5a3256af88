import { parseJson } from '../../api/json.ts';
import { deleteQueue } from '../../api/queues.ts';
import { declareQueue, type QueueDefinition } from '../../api/topology.ts';
import { readMemberView } from '../../cluster/member-states.ts';
import { CheckFailed, Unavailable } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { isStillEmpty, layoutOf, readShards } from './topology.ts';

/**
 * A node that missed the deletion of a quorum shard keeps a replica, which could overwrite the next queue of that name.
 * Another declaration and deletion take it along. Throws CheckFailed unless all members are together, and API errors.
 */
export async function clearNames({ cluster: { api }, plan, signal, commands }: Engine): Promise<void> {
  const layout = layoutOf(plan);
  const existing = new Set((await readShards(api, layout)).map(({ name }) => name));
  for (const { name, definition } of layout.shards) {
    const body = parseJson(definition, true) as QueueDefinition;
    if (existing.has(name) || body.arguments?.['x-queue-type'] !== 'quorum') continue;
    const view = await readMemberView(api, { signal });
    if (view === undefined) throw new Unavailable('the HTTP API does not show which nodes are running');
    if (view.missing.length > 0 || view.split?.length)
      throw new CheckFailed(`queue ${name} is not declared again, because a member's old replica could overwrite it`, {
        hint: `Exchange ${layout.name} stays deleted for now. When all nodes are running and connected: ${commands().abort}`,
      });
    await declareQueue(api, layout.vhost, name, body);
    // A client may already publish to the shard by its name.
    const declared = { name, type: 'quorum', state: 'running', arguments: body.arguments ?? {}, messages: 0 };
    if (await isStillEmpty(api, layout.vhost, async () => [declared])) await deleteQueue(api, layout.vhost, name);
  }
}
