import type { Channel } from '../../api/connections.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { streamItems } from '../../api/shapes.ts';
import { visible } from '../../format/visible.ts';
import { flowOf, readClusterFlow, sampleQuery, type Window } from '../facts/flows.ts';
import type { RunFinding, Subject } from '../finding.ts';

/** A flow is steady after about a minute. */
const window: Window = { seconds: 120, step: 5 };

const columns = 'vhost,user,connection_details,confirm,transactional,message_stats.publish_details.samples';

/**
 * Warns of the clients that publish steadily on channels with neither confirms nor transactions. Throws CheckFailed if
 * the cluster keeps no rates, and API errors.
 */
export async function findUnconfirmedPublishers(api: ManagementApi): Promise<readonly RunFinding[]> {
  if ((await readClusterFlow(api, window)).count === 0) return [];
  const counters = new Map<string, unknown[]>();
  for await (const channels of streamItems<Channel>(api, path`channels`, { ...sampleQuery(window), columns }))
    for (const channel of channels) {
      if (channel.confirm !== false || channel.transactional === true) continue;
      const name = clientName(channel);
      if (counters.get(name)?.push(channel.message_stats) === undefined) counters.set(name, [channel.message_stats]);
    }
  const objects = [...counters]
    .filter(([, stats]) => flowOf(stats, 'publish').isSteady)
    .map(([name]): Subject => ({ kind: 'client', name }));
  const problem = "these clients publish without confirms, so a node's stop can drop their messages unnoticed";
  const advice =
    'If these messages matter, turn on publisher confirms in the applications, or pause them while nodes restart.';
  return objects.length === 0 ? [] : [{ level: 'warning', problem, objects, advice }];
}

function clientName({ user, vhost, connection_details: connection }: Channel): string {
  // The broker has these words for a client inside a node, such as a shovel.
  if (user === 'none') return visible(`a shovel or federation link in ${vhost}`);
  const host = connection?.peer_host?.replace(/^(undefined|unknown)$/, '');
  return visible(`user ${user}${host ? ` from ${host}` : ''} in ${vhost}`);
}
