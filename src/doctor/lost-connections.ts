import type { Disconnect, DisconnectKind } from '../checks/applications/disconnects.ts';
import { type DoctorItem, warning } from '../checks/doctor-item.ts';
import { joinNames } from '../checks/finding.ts';
import { commandToType } from '../text/advice.ts';

/** Warns of each cause for which clients have lost a connection at least three times of late. */
export function judgeDisconnects(node: string, disconnects: readonly Disconnect[], now: number): readonly DoctorItem[] {
  return Object.entries(textsFor(node)).flatMap(([kind, [problem, advice]]) => {
    // A client cannot miss its heartbeats more often than every few minutes.
    const since = now - (kind === 'heartbeat' ? 3_600_000 : 300_000);
    const recent = disconnects.filter((one) => one.kind === kind && one.times.some((time) => time > since));
    // One event can have several entries.
    const times = recent.flatMap((one) => one.times);
    if (new Set(times.map((time) => Math.floor(time / 1000))).size < 3) return [];
    const seconds = Math.max(0, Math.round((now - Math.max(...times)) / 1000));
    const clients = [...new Set(recent.map(({ client }) => client))].filter(Boolean);
    const who = clients.length === 0 ? '' : `: ${joinNames(clients)}`;
    return [warning('disconnects', `${problem}, last ${seconds} s ago${who}`, advice)];
  });
}

const textsFor = (node: string): Record<DisconnectKind, readonly [problem: string, advice: string]> => ({
  heartbeat: [
    'clients have missed their heartbeats',
    'Either long work blocks the thread that serves the connection, or the network loses it. Move such work to another thread, or let the client ask for a longer heartbeat.',
  ],
  abrupt: [
    'connections have ended without being closed',
    'The client crashes or exits without closing its connection: read its log. Or a proxy drops idle connections: set a heartbeat below its idle timeout.',
  ],
  'plain-port': [
    'clients speak TLS to a port without TLS',
    `Give them the port of amqp/ssl, or turn their TLS off. List the ports: ${commandToType('listeners', [], { node })}`,
  ],
  certificate: [
    "clients reject the node's TLS certificate",
    "Give these clients the CA that signed the node's certificate, and let them connect to a host name that the certificate lists. The node's certfile must include the intermediate certificates, and none may have expired.",
  ],
  'no-client-certificate': [
    'the node refuses clients that send no TLS certificate',
    "Give each a certificate and its key, from a CA in the node's cacertfile. With TLS 1.2, the handshakes of health and doctor count too.",
  ],
  'expired-client-certificate': [
    'the node refuses client certificates that have expired or are revoked',
    'Renew the certificates of these clients, and check the dates of their CA certificates.',
  ],
  'untrusted-client-certificate': [
    'the node refuses client certificates that it cannot verify',
    "Give these clients a certificate for client authentication from a CA in the node's cacertfile, with its intermediate certificates. If their CA is yours, add it to that file.",
  ],
});
