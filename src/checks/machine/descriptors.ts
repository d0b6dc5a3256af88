import type { Node } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { clientsWithMostConnections, topClientsText } from '../../status/clients.ts';
import { commandToType, containerOfNode, lines, majorityCheck } from '../../text/advice.ts';
import { formatNumber } from '../finding.ts';

/** A broker's open files, as its machine counts them. A broker that has none left cannot say so itself. */
export interface Descriptors {
  readonly used: number;
  readonly limit: number;
  /** The address with most connections to the broker. */
  readonly busiest: { readonly address: string; readonly connections: number } | undefined;
}

/** Undefined if the machine does not show the broker's process. Throws the errors of `runAsOwner`. */
export async function readDescriptors({ host, name }: Pick<Node, 'host' | 'name'>): Promise<Descriptors | undefined> {
  const count = `node=$1${script('machines/broker/scripts/find-broker.sh')}${script('checks/machine/scripts/descriptors.sh')}find_broker; print_descriptors`;
  return descriptorsIn((await runAsOwner(host, ['sh', '-c', count, 'rabbitctl', name], { deadline: 10_000 })).stdout);
}

/** Reads the lines of scripts/descriptors.sh. */
export function descriptorsIn(output: string): Descriptors | undefined {
  const [, used, limit] = /^Descriptors= *(\d+) (\d+)$/m.exec(output) ?? [];
  if (used === undefined) return undefined;
  const [, connections, address] = /^BusiestPeer=(\d+) \[?(?:::ffff:)?([^\]\s]+)/m.exec(output) ?? [];
  const busiest = address === undefined ? undefined : { address, connections: Number(connections) };
  return { used: Number(used), limit: Number(limit), busiest };
}

/** The count swings by a few, because the broker opens and closes files meanwhile. */
export const areUsedUp = ({ used, limit }: Descriptors): boolean => limit - used < 10;

/** Describes a node without descriptors. `peer` is a member that answers: it knows the node's clients, and can close them. */
export async function describeUsedUp(
  node: string,
  { used, limit, busiest }: Descriptors,
  peer: Node | undefined,
): Promise<{ readonly problem: string; readonly advice: string }> {
  const clients = (peer && (await clientsWithMostConnections(peer.api, node).catch(asUnknown))) ?? [];
  const [first] = clients;
  const most = topClientsText(clients) || (busiest && `${busiest.address} (${busiest.connections})`);
  // Queues and streams need descriptors too.
  const isLeak = (first?.connections.length ?? busiest?.connections ?? 0) > limit / 4;
  const close =
    first && commandToType('close_all_user_connections', [first.user, 'too many connections'], { node: peer?.name });
  return {
    problem: `has no file descriptors left (${formatNumber(used)} of ${formatNumber(limit)} open files): it accepts no new connections`,
    advice: lines(
      most && `Most connections: ${most}.`,
      isLeak && 'Stop or restart that client: it may be leaking connections. The node then answers again.',
      isLeak && close && `Or close all connections of its user, on every node. That can take about 30 s: ${close}`,
      isLeak &&
        'If the clients are already dead, their connections may stay open because they use no heartbeats. Close those connections, and turn on heartbeats in the client.',
      containerOfNode(node)
        ? `To allow more, raise the limit nofile${andPorts(limit)} of its container, which restarts it. ${majorityCheck(node)}`
        : `To allow more, raise LimitNOFILE${andPorts(limit)} of its service and restart it. This prints the settings: ${commandToType('generate systemd-override', [], { 'file-descriptors': String(Math.max(65_536, 2 * limit)) })}`,
    ),
  };
}

/** RabbitMQ limits the ports of Erlang, and so the connections, to 65,536. */
const andPorts = (limit: number): string => (2 * limit > 65_536 ? ' and the variable ERL_MAX_PORTS' : '');
