/** Maps command-line protocol names to the HTTP API's listener protocols. */
export const listenerProtocols = {
  amqp: 'amqp',
  amqps: 'amqp/ssl',
  mqtt: 'mqtt',
  mqtts: 'mqtt/ssl',
  stomp: 'stomp',
  stomps: 'stomp/ssl',
  stream: 'stream',
  streams: 'stream/ssl',
  'web-mqtt': 'http/web-mqtt',
  'web-mqtts': 'https/web-mqtt',
  'web-stomp': 'http/web-stomp',
  'web-stomps': 'https/web-stomp',
  'web-amqp': 'http/web-amqp',
  'web-amqps': 'https/web-amqp',
  management: 'http',
  'management-tls': 'https',
  prometheus: 'http/prometheus',
  'prometheus-tls': 'https/prometheus',
} as const;

export type BalancerProtocol = keyof typeof listenerProtocols;
export const protocolNames = Object.keys(listenerProtocols) as readonly BalancerProtocol[];

/**
 * Protocols balanced by default: the client protocols. The management API is exposed only on request, and metrics are
 * per node and must not be balanced.
 */
export const defaultBalancedProtocols: readonly BalancerProtocol[] = protocolNames.filter(
  (name) => !/^(management|prometheus)/.test(name),
);

/** True for plain HTTP protocols, which allow HTTP health checks. */
export const isPlainHttp = (protocol: BalancerProtocol): boolean =>
  protocol === 'management' || protocol === 'prometheus';
