import { run } from './child-process.js';
import { namespaceOf } from './network.js';

/** Silently drops all connections to a port of the host. */
export async function closePort(host: string, port: number): Promise<void> {
  await iptables(host, '-I', 'INPUT', '-p', 'tcp', '--dport', String(port), '-j', 'DROP');
}

/** Rejects all TCP packets between these hosts. Their nodes notice the loss after net_ticktime at the latest. */
export async function rejectBetween(...pair: readonly [Peer, Peer]): Promise<void> {
  const [one, other] = pair;
  for (const [host, peer] of [pair, [other, one]] as const)
    await iptables(
      host.name,
      '-I',
      'INPUT',
      '-p',
      'tcp',
      '-s',
      peer.address,
      '-j',
      'REJECT',
      '--reject-with',
      'tcp-reset',
    );
}

interface Peer {
  readonly name: string;
  readonly address: string;
}

/** Undoes closePort and rejectBetween, for all ports. */
export async function openPorts(host: string): Promise<void> {
  await iptables(host, '-F', 'INPUT');
}

const iptables = (host: string, ...argv: readonly string[]): Promise<string> =>
  run(['ip', 'netns', 'exec', namespaceOf(host), 'iptables', ...argv]);
