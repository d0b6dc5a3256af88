import { healthCheckIfSupported } from '../../api/health.ts';
import { path } from '../../api/management-api.ts';
import { getEffectiveConfiguration } from '../../api/nodes.ts';
import { isTcp, type Listener, listenerPlace } from '../../api/overview.ts';
import { listenersViaTool } from '../../cluster/discovery.ts';
import { CheckFailed, NotFound } from '../../errors.ts';
import { commandToType, lines, restartSteps } from '../../text/advice.ts';
import { settingsOfTerms } from '../../versions/config-settings.ts';
import { eachNode } from '../facts/node-queries.ts';
import type { AnsweringNode, Snapshot } from '../facts/snapshot.ts';
import type { HealthFinding, Outcome } from '../finding.ts';

/** Finds configured ports and Unix sockets on which a node does not listen. */
export const checkListeners = (snapshot: Snapshot): Promise<Outcome> =>
  eachNode(snapshot, 'listeners', async (member) => {
    const configured = configuredListeners(await environmentOf(member));
    const open = new Set((await openListeners(member, configured.every(isTcp))).map(listenerPlace));
    return configured.filter((one) => !open.has(listenerPlace(one))).map((missing) => findingOf(member.name, missing));
  });

async function openListeners(
  { name, node, overview }: AnsweringNode,
  needsOnlyPorts: boolean,
): Promise<readonly Listener[]> {
  const listed = overview.listeners?.filter((listener) => listener.node === name);
  if (listed?.length) return listed;
  if (overview.disable_stats !== true) throw new CheckFailed('the node does not report its listeners');
  if (!needsOnlyPorts) return listenersViaTool(node);
  // The check of a port on which no node listens fails with the list of open ports (since 3.8.10).
  const ports = (await healthCheckIfSupported(node.api, path`health/checks/port-listener/0`))?.answer.ports;
  return Array.isArray(ports) ? ports.map((port) => ({ port })) : listenersViaTool(node);
}

const findingOf = (node: string, listener: Listener): HealthFinding => ({
  check: 'listeners',
  level: 'critical',
  node,
  ...(isTcp(listener) && { value: listener.port }),
  problem: `does not listen on ${listenerPlace(listener)} (${listener.protocol}), although it is configured to`,
  advice: lines(
    `To find the cause: ${commandToType('log_tail', [], { node })}`,
    `Restart the node to reopen the ${isTcp(listener) ? 'port' : 'socket'}:`,
    restartSteps(node),
  ),
});

/**
 * Fetches the configuration as Erlang terms. It contains secrets, so only ports are extracted. HTTP provides it since
 * 3.10.13.
 */
export async function environmentOf({ node, name }: Pick<AnsweringNode, 'node' | 'name'>): Promise<string> {
  try {
    return await getEffectiveConfiguration(node.api);
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    const words = ['environment', '--formatter', 'erlang'];
    const { stdout, stderr, code } = await node.tool('rabbitmqctl', words, { quiet: true, deadline: 60_000 });
    if (code === 0) return stdout;
    throw new CheckFailed(`rabbitmqctl environment failed on ${name} with code ${code}`, { hint: stderr.trim() });
  }
}

function configuredListeners(terms: string): readonly Listener[] {
  return settingsOfTerms(terms).flatMap(({ name, value }) => {
    const protocol = Object.hasOwn(protocols, name) ? protocols[name] : undefined;
    if (protocol === undefined) return [];
    return [
      // With port 0, the system chooses a free one.
      ...portsIn(value.replaceAll(unixSocket, ''))
        .map((port) => ({ protocol, port }))
        .filter(isTcp),
      ...[...value.matchAll(unixSocket)].map(([, socket = '']) => ({ protocol, ip_address: socket })),
    ];
  });
}

/** The broker ignores the number. */
const unixSocket = /\{\s*local,\s*(?:<<)?"([^"]*)"[^}]*\}/g;

/** Maps port settings to protocols. Unset settings have defaults and are not checked. */
const protocols: Readonly<Record<string, string>> = {
  'rabbit.tcp_listeners': 'amqp',
  'rabbit.ssl_listeners': 'amqp/ssl',
  'rabbitmq_mqtt.tcp_listeners': 'mqtt',
  'rabbitmq_mqtt.ssl_listeners': 'mqtt/ssl',
  'rabbitmq_stomp.tcp_listeners': 'stomp',
  'rabbitmq_stomp.ssl_listeners': 'stomp/ssl',
  'rabbitmq_stream.tcp_listeners': 'stream',
  'rabbitmq_stream.ssl_listeners': 'stream/ssl',
  'rabbitmq_management.tcp_config.port': 'http',
  'rabbitmq_management.ssl_config.port': 'https',
  'rabbitmq_prometheus.tcp_config.port': 'http/prometheus',
  'rabbitmq_prometheus.ssl_config.port': 'https/prometheus',
  'rabbitmq_web_mqtt.tcp_config.port': 'http/web-mqtt',
  'rabbitmq_web_mqtt.ssl_config.port': 'https/web-mqtt',
  'rabbitmq_web_stomp.tcp_config.port': 'http/web-stomp',
  'rabbitmq_web_stomp.ssl_config.port': 'https/web-stomp',
};

/** Parses `15672`, `[5672]` or `[{"127.0.0.1",5672}]`. Erlang prints ports in the printable range as a string: `"P"`. */
function portsIn(value: string): readonly number[] {
  const letters = /^"(.*)"$/s.exec(value)?.[1];
  if (letters !== undefined) return Array.from(letters, (letter) => letter.charCodeAt(0));
  return [...value.replaceAll(/"[^"]*"/g, '').matchAll(/\d+/g)].map(([port]) => Number(port));
}
