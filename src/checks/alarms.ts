import { commandToType } from '../advice.js';
import type { Alarm } from '../cluster/status/cluster-status.js';
import { getAlarms } from '../cluster/status/node-check.js';
import { eachNode } from './each-node.js';
import type { HealthFinding, Outcome } from './finding.js';
import type { NamedNode } from './node-queries.js';
import type { Snapshot } from './snapshot.js';

/** Deduplicates the alarms, because each node reports those of the whole cluster. */
export async function checkClusterAlarms(snapshot: Snapshot): Promise<Outcome> {
  const reported = await eachNode(snapshot, 'alarms', async ({ node }) =>
    (await getAlarms(node.api)).map(alarmFinding),
  );
  return {
    ...reported,
    found: [...new Map(reported.found.map((finding) => [`${finding.node} ${finding.message}`, finding])).values()],
  };
}

/** Returns the cluster's resource alarms as text: `memory alarm on rabbit@mq2`. Throws API errors. */
export async function raisedAlarms(via: NamedNode): Promise<readonly string[]> {
  const alarms = await getAlarms(via.node.api, { allowUnknown: true });
  return alarms.map(({ resource, node }) => `${resource.replace('_', ' ')} alarm on ${node}`);
}

/** Describes an alarm and how to clear it. */
export const alarmFinding = ({ node, resource }: Alarm): HealthFinding => ({
  ...{
    check: 'alarms',
    level: 'critical',
    node,
    names: [resource === 'file_descriptors' ? 'file-descriptors' : resource],
  },
  ...alarmTexts[resource](node),
});

const alarmTexts: Readonly<Record<Alarm['resource'], (node: string) => Pick<HealthFinding, 'message' | 'advice'>>> = {
  memory: (node) => ({
    message: 'has a memory alarm: publishers are blocked in the whole cluster',
    advice: [
      `See what uses it: ${commandToType('memory_breakdown', [], { node })}`,
      `Let consumers catch up, purge queues, or raise the limit: ${commandToType('set_vm_memory_high_watermark', ['FRACTION'], { node })}`,
    ].join('\n'),
  }),
  disk: (node) => ({
    message: 'has a disk alarm: publishers are blocked in the whole cluster',
    advice: `Free up space on its data disk, or lower the limit: ${commandToType('set_disk_free_limit', ['BYTES'], { node })}`,
  }),
  file_descriptors: () => ({
    message: 'has no file descriptors left: it accepts no new connections',
    advice: 'Close connections, or raise LimitNOFILE of the service that runs this node and restart the node.',
  }),
};
