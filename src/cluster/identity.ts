// Two clusters can have equal node names and cluster names, and an import can copy the cluster id. So these can only
// show that two clusters differ. A node's process shows that they are one, and so does its machine.

import type { ManagementApi } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import { getOverview } from '../api/overview.ts';
import { getGlobalParameter } from '../api/parameters.ts';
import { hostOf, shortHost } from '../config/addresses.ts';
import { asUnknown } from '../errors.ts';
import type { Node } from './cluster.ts';
import { nodeNameViaTool } from './discovery.ts';

/** What one address tells about its cluster. Most of it depends on the user's tags and on the statistics. */
export interface Identity {
  /** The node that answered, or the node of the machine. */
  readonly node: string;
  readonly id?: unknown;
  /** The boot of the kernel and the network namespace, within which a node's name is unique. Only Linux tells them. */
  readonly machine?: string | undefined;
  readonly members?: readonly string[] | undefined;
  readonly processes: ReadonlyMap<string, NodeProcess | 'none'>;
}

interface NodeProcess {
  readonly pid: string;
  /** In ms since the epoch, by this machine's clock. */
  readonly startedAt: number;
}

export type Likeness = 'same' | 'different' | 'unknown';

/** Compares what two addresses have told at about the same time. */
export function compareIdentities(one: Identity, other: Identity): Likeness {
  if (one.id !== undefined && other.id !== undefined && one.id !== other.id) return 'different';
  if (one.members?.includes(other.node) === false || other.members?.includes(one.node) === false) return 'different';
  if (one.machine !== undefined && one.machine === other.machine && one.node === other.node) return 'same';
  const verdicts = [...one.processes].map(([name, process]) => compareProcesses(process, other.processes.get(name)));
  return verdicts.includes('same') ? 'same' : verdicts.includes('different') ? 'different' : 'unknown';
}

function compareProcesses(one: NodeProcess | 'none', other: NodeProcess | 'none' | undefined): Likeness {
  if (other === undefined || one === other) return 'unknown';
  if (one === 'none' || other === 'none' || one.pid !== other.pid) return 'different';
  // Containers repeat process ids. An uptime over HTTP is as old as the last sample of the statistics.
  const apart = Math.abs(one.startedAt - other.startedAt);
  return apart < 10_000 ? 'same' : apart > 600_000 ? 'different' : 'unknown';
}

/** Throws the errors of the API if the address does not answer or refuses the login. */
export async function identityOverHttp(api: ManagementApi): Promise<Identity> {
  const { node = '' } = await getOverview(api, ['node']);
  const [id, nodes] = await Promise.all([
    getGlobalParameter(api, 'internal_cluster_id').catch(asUnknown),
    listNodes(api, ['name', 'os_pid', 'uptime']).catch(asUnknown),
  ]);
  const processes = (nodes ?? []).flatMap(({ name = '', os_pid: pid, uptime }) =>
    pid === undefined || uptime === undefined ? [] : [[name, { pid, startedAt: Date.now() - uptime }] as const],
  );
  return { node, id, members: nodes?.map(({ name = '' }) => name), processes: new Map(processes) };
}

/** Asks the node's machine, also while the node is down. Throws the errors of `Host.run`. */
export async function identityOnMachine(node: Node): Promise<Identity> {
  const facts = 'uname -n; cat /proc/sys/kernel/random/boot_id && readlink /proc/self/ns/net';
  const [hostname = '', boot, network] = (await node.host.run(['sh', '-c', facts])).stdout.trim().split('\n');
  const machine = network && `${boot} ${network}`;
  const expression = '{os:getpid(), element(1, erlang:statistics(wall_clock)), element(2, inet:gethostname())}.';
  const output = await node.tool('rabbitmqctl', ['eval', expression], { deadline: 75_000 }).catch(asUnknown);
  const [, pid, uptime, nodeHost] = /\{"(\d+)",\s*(\d+),\s*"(.*)"\}/.exec(output?.stdout ?? '') ?? [];
  const processes = new Map<string, NodeProcess | 'none'>();
  if (pid !== undefined) processes.set(node.name, { pid, startedAt: Date.now() - Number(uptime) });
  else if (output?.stderr.includes('not running at all')) processes.set(node.name, 'none');
  if (shortHost(nodeHost ?? hostOf(node.name)) === shortHost(hostname)) return { node: node.name, machine, processes };
  // With a shared cookie, the tools also reach the node from a machine of another cluster.
  return {
    node: (await nodeNameViaTool(node).catch(asUnknown)) ?? `rabbit@${shortHost(hostname)}`,
    machine,
    processes,
  };
}
