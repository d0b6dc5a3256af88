import { setTimeout as sleep } from 'node:timers/promises';
import type { ManagementApi } from '../api/management-api.js';
import { type ClusterNode, listNodes } from '../api/nodes.js';
import { Unavailable } from '../errors.js';
import type { RunningBroker } from '../ssh/packages/command-broker.js';

interface BrokerPollOptions {
  /** True if the node is the only member, so no answer means that it is down. */
  readonly alone: boolean;
  /** Polling interval in ms. */
  readonly pause?: number;
}

/**
 * Returns a node's broker, or undefined if it is down. Asks any member, because a drained node has no listener. A newly
 * started broker is listed up to 5 s before its statistics and pid (seen on 4.0.5). Waits for them, because they
 * identify the process. Throws Unavailable if no node can report them.
 */
export async function runningBroker(
  anyNode: ManagementApi,
  name: string,
  { alone, pause = 500 }: BrokerPollOptions,
): Promise<RunningBroker | undefined> {
  for (let attempt = 0; attempt < 60; attempt++) {
    const node = await findNodeRow(anyNode, name, alone);
    if (node?.running !== true) return undefined;
    if (node.os_pid !== undefined) return toRunningBroker(node, node.os_pid);
    await sleep(pause);
  }
  throw new Unavailable(`${name} is running, but the cluster reports no statistics or process id for it`, {
    node: name,
    hint: 'A run with custom commands needs statistics to detect a restart. Check whether they are disabled (management_agent.disable_metrics_collector).',
  });
}

async function findNodeRow(anyNode: ManagementApi, name: string, alone: boolean): Promise<ClusterNode | undefined> {
  try {
    const nodes = await listNodes(anyNode, ['name', 'running', 'uptime', 'os_pid', 'applications']);
    return nodes.find((node) => node.name === name);
  } catch (error) {
    if (alone && error instanceof Unavailable) return undefined;
    throw error;
  }
}

function toRunningBroker(node: ClusterNode, pid: string): RunningBroker {
  const version = String(node.applications?.find((application) => application.name === 'rabbit')?.version ?? '');
  return { version, startedAt: Math.floor((Date.now() - (node.uptime ?? 0)) / 1000), pid };
}
