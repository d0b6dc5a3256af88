import { commandToType } from '../advice.js';
import { ApiUnavailable } from '../api/errors.js';
import { healthCheckIfSupported } from '../api/health.js';
import { path } from '../api/management-api.js';
import { getEffectiveConfiguration } from '../api/nodes.js';
import { asRecord } from '../api/shapes.js';
import type { Node } from '../cluster/cluster.js';
import { listenersViaTool } from '../cluster/discovery.js';
import { CheckFailed, NotFound } from '../errors.js';
import { type HealthFinding, levelOf, type Outcome, outcome, type Thresholds } from './finding.js';
import { askNodeTool, eachNode } from './node-queries.js';
import type { AnsweringNode, Snapshot } from './snapshot.js';
import { settingsOfTerms } from './tables/config-settings.js';

/** Finds configured ports on which a node does not listen. */
export const checkListeners = (snapshot: Snapshot): Promise<Outcome> =>
  eachNode(snapshot, 'listeners', async (member) => {
    const configured = configuredPorts(await environmentOf(member));
    const open = await openPorts(member);
    return configured.filter(({ port }) => !open.includes(port)).map((missing) => findingOf(member.name, missing));
  });

async function openPorts({ name, node, overview }: AnsweringNode): Promise<readonly unknown[]> {
  const listed = overview.listeners?.filter((listener) => listener.node === name);
  if (listed?.length) return listed.map(({ port }) => port);
  if (overview.disable_stats !== true) throw new CheckFailed('the node does not report its listeners');
  // The check of a port on which no node listens fails with the list of open ports (since 3.8.10).
  const ports = (await healthCheckIfSupported(node.api, path`health/checks/port-listener/0`))?.answer.ports;
  return Array.isArray(ports) ? ports : (await listenersViaTool(node)).map(({ port }) => port);
}

const findingOf = (node: string, { protocol, port }: ConfiguredPort): HealthFinding => ({
  ...{ check: 'listeners', level: 'critical', node, value: port },
  message: `does not listen on port ${port} (${protocol}), although it is configured to`,
  advice: `Restart the node to reopen the port. To find the cause: ${commandToType('log_tail', [], { node })}`,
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

interface ConfiguredPort {
  readonly protocol: string;
  readonly port: number;
}

function configuredPorts(terms: string): readonly ConfiguredPort[] {
  return settingsOfTerms(terms).flatMap(({ name, value }) => {
    const protocol = Object.hasOwn(protocols, name) ? protocols[name] : undefined;
    return protocol === undefined ? [] : portsIn(value).map((port) => ({ protocol, port }));
  });
}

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

/** Finds listener and CA certificates that have expired or expire soon. */
export async function checkCertificates(snapshot: Snapshot): Promise<Outcome> {
  const { warning } = snapshot.limits.certificates;
  if (warning === undefined) return outcome([]);
  return eachNode(snapshot, 'certificates', async (member) => {
    const expiring = await expiringOn(member, Math.ceil(warning));
    const found = expiring.flatMap((listener) => findingsOf(member.name, listener, snapshot.limits));
    return [...new Map(found.map((finding) => [finding.message, finding])).values()];
  });
}

/** Returns the listeners with an expiring certificate. Falls back to the node tool. */
async function expiringOn({ node, name }: AnsweringNode, days: number): Promise<readonly Record<string, unknown>[]> {
  const answer = (await overHttp(node, days)) ?? (await viaNodeTool({ node, name }, days));
  return Array.isArray(answer.expired) ? answer.expired.map(asRecord) : [];
}

/** Returns undefined before 3.8.10 and on a server error, which a listener without cacertfile causes up to 4.0.5. */
async function overHttp({ api }: Node, days: number): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    return (await healthCheckIfSupported(api, path`health/checks/certificate-expiration/${String(days)}/days`))?.answer;
  } catch (error) {
    if (error instanceof ApiUnavailable && error.why === 'server') return undefined;
    throw error;
  }
}

async function viaNodeTool(
  member: Pick<AnsweringNode, 'node' | 'name'>,
  days: number,
): Promise<Readonly<Record<string, unknown>>> {
  const words = ['check_certificate_expiration', '--within', String(days), '--unit', 'days'];
  const { code, json, stderr } = await askNodeTool(member, 'rabbitmq-diagnostics', ...words);
  if (code === 0 || Array.isArray(json.expired)) return json;
  throw new CheckFailed(`rabbitmq-diagnostics ${words[0]} failed on ${member.name} with code ${code}`, {
    hint: stderr,
  });
}

function findingsOf(
  node: string,
  listener: Readonly<Record<string, unknown>>,
  limits: Thresholds,
): readonly HealthFinding[] {
  return (['certfile', 'cacertfile'] as const).flatMap((kind) => {
    const times = listener[`${kind}_expires_on`];
    return (Array.isArray(times) ? times : []).map((time) =>
      expiryFinding(node, `${fileName(listener[kind])}`, String(time), limits),
    );
  });
}

/** `time` comes from the server, in UTC: `2026-12-02 9:20:30`. For an unreadable certificate it is an error text. */
function expiryFinding(node: string, file: string, time: string, limits: Thresholds): HealthFinding {
  const [, day = '', clock = ''] = /^(\d{4}-\d\d-\d\d) (\d{1,2}:\d\d:\d\d)$/.exec(time) ?? [];
  const advice = `Replace the certificate. The listener reloads it within about a minute, or immediately after: ${commandToType('eval', ['ssl:clear_pem_cache().'], { node })}`;
  const end = Date.parse(`${day}T${clock.padStart(8, '0')}Z`);
  if (Number.isNaN(end)) {
    return {
      check: 'certificates',
      level: 'critical',
      node,
      message: `the certificate in ${file} cannot be used: ${time}`,
      advice,
    };
  }
  const days = (end - Date.now()) / 86_400_000;
  const level = days <= 0 || levelOf('certificates', days, limits) === 'critical' ? 'critical' : 'warning';
  const message =
    days <= 0
      ? `the certificate in ${file} expired on ${day}`
      : `the certificate in ${file} expires on ${day}, in ${Math.floor(days)} days`;
  return { check: 'certificates', level, node, message, advice, value: Math.floor(days) };
}

const fileName = (value: unknown): string => (typeof value === 'string' ? value : 'a listener');
