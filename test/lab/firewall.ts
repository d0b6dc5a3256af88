import { run } from './child-process.ts';
import { installMissing } from './debian-packages.ts';
import { namespaceOf } from './network.ts';
import { reportToStderr } from './report.ts';

/** Silently drops all connections to a port of the host, or to a range such as `6000:6500`. */
export async function closePort(host: string, port: number | string): Promise<void> {
  await iptables(host, '-I', 'INPUT', '-p', 'tcp', '--dport', String(port), '-j', 'DROP');
}

/**
 * Rejects all TCP packets between a host and its peers. Their nodes notice the loss after net_ticktime at the latest.
 * One rule cuts the host off from all peers at once: RabbitMQ separates two peers if only one of them still reaches it.
 */
export async function rejectBetween(host: Peer, ...peers: readonly Peer[]): Promise<void> {
  const reject = ({ name }: Peer, senders: readonly Peer[]) => {
    const from = senders.map(({ address }) => address).join();
    return iptables(name, '-I', 'INPUT', '-p', 'tcp', '-s', from, '-j', 'REJECT', '--reject-with', 'tcp-reset');
  };
  await reject(host, peers);
  for (const peer of peers) await reject(peer, [host]);
}

/** Rejects the connections of a host to a port at its own address. Its peers and 127.0.0.1 still reach the port. */
export async function rejectOwnPort({ name, address }: Peer, port: number): Promise<void> {
  await iptables(name, '-I', 'INPUT', '-i', 'lo', '-p', 'tcp', '-d', address, '--dport', String(port), '-j', 'REJECT');
}

interface Peer {
  readonly name: string;
  readonly address: string;
}

/** Undoes the functions above, for all ports. */
export async function openPorts(host: string): Promise<void> {
  await iptables(host, '-F', 'INPUT');
}

let installed: Promise<void> | undefined;

async function iptables(host: string, ...argv: readonly string[]): Promise<void> {
  installed ??= installMissing(['iptables'], reportToStderr);
  await installed;
  await run(['ip', 'netns', 'exec', namespaceOf(host), 'iptables', ...argv]);
}
