import { tagHint } from '../api/errors.ts';
import { getListeners, hasStatisticsDisabled, type Listener } from '../api/overview.ts';
import type { Node } from '../cluster/cluster.ts';
import { NotOverHttp, NotPermitted } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';

/**
 * Returns this node's listeners. If HTTP lists none, throws NotOverHttp if the node keeps no statistics, and otherwise
 * NotPermitted: users without the tag monitoring see none.
 */
export async function localListeners({ api, name }: Node): Promise<readonly Listener[]> {
  const listeners = (await getListeners(api)).filter(({ node }) => node === name);
  if (listeners.length > 0) return listeners;
  if (await hasStatisticsDisabled(api))
    throw new NotOverHttp(`${name} has statistics disabled, so HTTP reports no listeners`);
  throw new NotPermitted(`${name} does not report its listeners`, { hint: tagHint('monitoring', 'USER') });
}

/** Like `localListeners`, but returns [] if HTTP lists none. For optional detail in an error message. */
export async function localListenersOrEmpty(node: Node): Promise<readonly Listener[]> {
  try {
    return await localListeners(node);
  } catch (error) {
    if (error instanceof NotPermitted || error instanceof NotOverHttp) return [];
    throw error;
  }
}

const purposes: Readonly<Record<string, string>> = {
  amqp: 'AMQP 0-9-1 and AMQP 1.0',
  'amqp/ssl': 'AMQP 0-9-1 and AMQP 1.0 over TLS',
  mqtt: 'MQTT',
  'mqtt/ssl': 'MQTT over TLS',
  stomp: 'STOMP',
  'stomp/ssl': 'STOMP over TLS',
  http: 'HTTP API',
  https: 'HTTP API over TLS (HTTPS)',
  'http/web-mqtt': 'MQTT over WebSocket',
  'https/web-mqtt': 'MQTT over WebSocket and TLS (HTTPS)',
  'http/web-stomp': 'STOMP over WebSocket',
  'https/web-stomp': 'STOMP over WebSocket and TLS (HTTPS)',
  'http/web-amqp': 'AMQP over WebSocket',
  'https/web-amqp': 'AMQP over WebSocket and TLS (HTTPS)',
  'http/prometheus': 'Prometheus exporter API over HTTP',
  'https/prometheus': 'Prometheus exporter API over TLS (HTTPS)',
  clustering: 'inter-node and CLI tool communication',
  'clustering/ssl': 'inter-node and CLI tool communication over TLS',
};

/**
 * Returns a listener's purpose in the wording of that version's node tool (rabbitmq_cli `core/listeners.ex`). An
 * unknown protocol is returned unchanged.
 */
export function listenerPurpose(protocol: string, version: string): string {
  const purpose = purposes[protocol] ?? protocol;
  return hasFeature(version, 'one_websocket') ? purpose : purpose.replace('WebSocket', 'WebSockets');
}

/** `::` → `[::]`; IPv4 and the path of a socket as they are. */
export const listenerInterface = (address: string): string =>
  /^[^/]*:[^/]*$/.test(address) ? `[${address}]` : address;

export type ShownListener = ReturnType<ReturnType<typeof listenerJson>>;

/** Formats a listener as text, like the node tools. */
export const listenerLine = ({ interface: address, port, protocol, purpose }: ShownListener): string =>
  `Interface: ${address}, port: ${port}, protocol: ${protocol}, purpose: ${purpose}`;

/** Formats a listener as JSON, like that version's node tool. */
export const listenerJson =
  (version: string) =>
  ({ node = '', port = 0, protocol = '', ip_address: address = '' }: Listener) => ({
    node,
    port,
    protocol,
    interface: listenerInterface(address),
    purpose: listenerPurpose(protocol, version),
  });

/** Protocol aliases and their canonical names (rabbitmq_cli `core/listeners.ex` normalize_protocol). */
const aliases: readonly (readonly [RegExp, string])[] = [
  [/^amqp(?:0([._-]?)9\1(?:1)|1[._-]?0)$/, 'amqp'],
  [/^mqtt3([._]?)1(?:\1(?:1))?$/, 'mqtt'],
  [/^stomp1[._]?[012]$/, 'stomp'],
  [/^amqps$/, 'amqp/ssl'],
  [/^(mqtt|stomp)(?:s|\+tls|\+ssl)$/, '$1/ssl'],
  [/^(?:http1|http1\.1|http_api|management|management_ui|ui)$/, 'http'],
  [/^(?:cli|distribution)$/, 'clustering'],
  [/^(?:cli|distribution)\/(?:ssl|tls)$/, 'clustering/ssl'],
  [/^web[-_]?(mqtt|stomp)$/, 'http/web-$1'],
  [/^web-?(mqtt|stomp)[/+](?:tls|ssl)$/, 'https/web-$1'],
];

/** Normalises a protocol name to the one that listeners use: AMQP and amqp091 become amqp. */
export function normaliseProtocol(input: string): string {
  const word = input.toLowerCase();
  const [pattern, name] = aliases.find(([alias]) => alias.test(word)) ?? [word, word];
  return word.replace(pattern, name);
}
