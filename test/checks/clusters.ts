import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiRefused } from '../../src/api/errors.ts';
import type { HealthFinding, Thresholds } from '../../src/checks/finding.ts';
import type { Cluster, Node } from '../../src/cluster/cluster.ts';
import { resolveThreshold, thresholdNames } from '../../src/config/health-thresholds.ts';
import { CheckFailed, type CliError, NotFound } from '../../src/errors.ts';
import type { HealthReport } from '../../src/health/report.ts';
import { type HealthOptions, takeHealth } from '../../src/health/take-health.ts';
import { withTool } from '../cluster/with-tool.ts';
import { type Answers, administrator, fakeApi } from '../commands/fakes.ts';

export const three = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] as const;

/** Responses recorded from a 4.0.5 node. */
const recorded = JSON.parse(readFileSync(join(import.meta.dirname, '../fixtures/http-answers.json'), 'utf8')) as {
  readonly overview: Readonly<Record<string, unknown>>;
  readonly nodes: readonly Readonly<Record<string, unknown>>[];
};

export interface Facts {
  /** Overrides the answers of a healthy node. An error is thrown. */
  readonly answers?: Answers;
  /** Overrides the node's own row in its view. */
  readonly row?: Readonly<Record<string, unknown>>;
  /** Replaces the node's whole view. */
  readonly view?: readonly unknown[];
  readonly version?: string;
  /** The node does not answer. */
  readonly silent?: CliError;
  /** Only whoami answers, because it needs no peer. Other requests fail with this error. */
  readonly heldUp?: CliError;
  /** Seconds that its clock is ahead. */
  readonly ahead?: number;
  /** The output of memory-limit.sh. */
  readonly cgroup?: string;
  /** The answers of the node tools, by command. */
  readonly tools?: Readonly<
    Record<string, { readonly code: number; readonly stdout?: string; readonly stderr?: string }>
  >;
}

export const row = (name: string, more: object = {}) => ({
  ...recorded.nodes[0],
  connection_created_details: { rate: 0 },
  channel_created_details: { rate: 0 },
  name,
  ...more,
});

/** The row of a down node, as its peers report it. */
export const downRow = (name: string) => ({ name, type: 'disc', running: false, being_drained: false });

/** Answers with a sorted list, or with its first page. */
export const paged =
  (all: readonly object[]) =>
  ({ query }: { readonly query?: { readonly page_size?: number } }) =>
    query?.page_size === undefined ? all : { items: all.slice(0, query.page_size) };

export const failed = (answer: Readonly<Record<string, unknown>>) =>
  new ApiRefused('failed', { status: 503, answer: { status: 'failed', ...answer } });

/** One node of a cluster of three, healthy except for the given facts. */
export function nodeOf(name: string, members: readonly string[], facts: Facts = {}): Node {
  const { heldUp, silent = heldUp, version = '4.0.5', view } = facts;
  const overview = {
    ...recorded.overview,
    ...{ node: name, rabbitmq_version: version },
    listeners: [
      { node: name, protocol: 'amqp', ip_address: '::', port: 5672 },
      { node: name, protocol: 'clustering', ip_address: '::', port: 25672 },
      { node: name, protocol: 'http', ip_address: '::', port: 15672 },
    ],
  };
  const ok = { status: 'ok' };
  const answers: Answers = {
    'GET overview': overview,
    'GET nodes': view ?? members.map((member) => row(member, member === name ? facts.row : {})),
    'GET health/checks/alarms': ok,
    'GET health/checks/virtual-hosts': ok,
    'GET health/checks/node-is-quorum-critical': ok,
    'GET health/checks/certificate-expiration/30/days': ok,
    'GET deprecated-features/used': [],
    'GET feature-flags': [{ name: 'quorum_queue', state: 'enabled', stability: 'required' }],
    ...administrator,
    'GET global-parameters': [],
    'GET global-parameters/internal_cluster_id': { value: 'one' },
    'GET queues': [],
    'GET connections': paged([]),
    'GET vhost-limits': [],
    'GET policies': [],
    'GET operator-policies': [],
    'GET config/effective':
      '[{rabbit,[{tcp_listeners,[5672]},{ssl_listeners,[]}]},\n {rabbitmq_management,[{tcp_config,[]}]}]\n',
    ...facts.answers,
  };
  const api = fakeApi(silent === undefined ? answers : {});
  if (silent !== undefined) api.request = async () => Promise.reject(silent);
  const run = async (argv: readonly string[]) => {
    const ended = { stderr: '', code: 0, seconds: 0 };
    const time = (Date.now() / 1000 + (facts.ahead ?? 0)).toFixed(9);
    if (argv.includes('/proc')) return { ...ended, stdout: `${time}\n${facts.cgroup ?? 'limit max\nend\n'}` };
    const command = Object.keys(facts.tools ?? {}).find((word) => argv.includes(word));
    if (command === undefined && argv.join().includes('replicas_asked'))
      return { ...ended, stdout: 'replicas_asked\n' };
    if (command === undefined) throw new CheckFailed(`${name} has no such tool`, { node: name });
    return { stdout: '', ...ended, ...facts.tools?.[command] };
  };
  const address = fakeApi(heldUp === undefined ? {} : administrator);
  return withTool({ name, api, address, host: { name, run }, sudo: false }) as unknown as Node;
}

/** A cluster of these nodes. The first node that answers reports the members. */
export function clusterOf(nodes: readonly Node[], members: readonly string[]): Cluster {
  const firstAnswering = async () => {
    for (const node of nodes) {
      const answered = await node.api.request('GET', 'nodes' as never).catch(() => undefined);
      if (answered !== undefined) return nodes.filter(({ name }) => members.includes(name));
    }
    throw (await nodes[0]?.api.request('GET', 'nodes' as never).catch((error: unknown) => error)) as Error;
  };
  return { name: 'prod', nodes, api: nodes[0]?.api, members: firstAnswering } as unknown as Cluster;
}

export const usualLimits = Object.fromEntries(
  thresholdNames.map((name) => [name, resolveThreshold(name, undefined)]),
) as Thresholds;

/** The health report of a three-node cluster. */
export async function healthOf(
  facts: readonly Facts[] = [],
  options: Partial<HealthOptions> = {},
): Promise<HealthReport> {
  const nodes = three.map((name, at) => nodeOf(name, three, facts[at]));
  return takeHealth(clusterOf(nodes, three), { limits: usualLimits, skip: [], apiOnly: false, ...options });
}

/** `critical running rabbit@mq3: is down`. */
export const findingLines = (report: HealthReport): readonly string[] => report.findings.map(line);

const line = ({ level, check, node, problem }: HealthFinding): string =>
  `${level} ${[check, node].filter(Boolean).join(' ')}: ${problem}`;

export const notFound = new NotFound('Not Found');
