import { ApiRefused } from '../../../src/api/errors.ts';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import { toStored, type Verdict } from '../../../src/checks/preflight/verdict.ts';
import type { MemberSurvey, MemberTopic, Survey } from '../../../src/checks/survey/survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { CheckFailed, type CliError, NotFound } from '../../../src/errors.ts';
import { withTool } from '../../cluster/with-tool.ts';
import { itemsByRequest } from '../../helpers/items-by-request.ts';

export const upgradeTo = (target: string, more: Partial<RunOptions> = {}): RunOptions => ({
  ...{ kind: 'upgrade', target, soak: 0, parallelStage: 5, timeouts: {}, packages: 'auto', hold: false },
  ...{ coldBackup: false, overrides: [], featureFlags: 'ask', khepri: false },
  ...more,
});

export function restart(more: Partial<RunOptions> = {}): RunOptions {
  const { target: _, ...options } = upgradeTo('', more);
  return { ...options, kind: 'restart' };
}

/** Responses by path. An error is thrown; a missing path is "not found", as on an old version. */
export type Answers = Readonly<Record<string, unknown>>;

export function api(answers: Answers, version: string): ManagementApi {
  const request: ManagementApi['request'] = async (_method, path) => {
    const answer = path === 'overview' ? { rabbitmq_version: version } : answers[path];
    if (answer === undefined) throw new NotFound('Not Found');
    if (answer instanceof Error) throw answer;
    return answer;
  };
  return {
    url: 'http://fake',
    request,
    items: itemsByRequest(request),
    stream: () => {
      throw new Error('not used');
    },
    close: async () => {},
  };
}

export const failedCheck = (answer: Readonly<Record<string, unknown>>): ApiRefused =>
  new ApiRefused('failed', { status: 503, answer: { status: 'failed', ...answer } });

/** Output of the node tool by command. A missing command fails. */
export type Tools = Readonly<
  Record<string, { readonly code: number; readonly stdout?: string; readonly stderr?: string }>
>;

export interface Facts extends Partial<Omit<MemberSurvey, 'name' | 'member'>> {
  readonly version?: string;
  readonly answers?: Answers;
  readonly tools?: Tools;
}

const healthy: Answers = {
  whoami: { name: 'ops', tags: ['administrator'] },
  'health/checks/alarms': { status: 'ok' },
  'health/checks/virtual-hosts': { status: 'ok' },
  'health/checks/node-is-quorum-critical': { status: 'ok' },
  'health/checks/node-is-mirror-sync-critical': { status: 'ok' },
  'health/checks/metadata-store/initialized/with-data': { status: 'ok' },
  'global-parameters/internal_cluster_id': { value: 'one' },
  'deprecated-features/used': [],
  ...{
    queues: [],
    policies: [],
    'operator-policies': [],
    connections: [],
    parameters: [],
    exchanges: [],
    bindings: [],
  },
};

/** A healthy node, except for the given facts. */
export function member(
  name: string,
  { version = '4.0.5', answers = {}, tools = {}, ...facts }: Facts = {},
): MemberSurvey {
  const host = {
    name: name.split('@')[1] ?? name,
    run: async (argv: readonly string[]) => {
      const command = Object.keys(tools).find((word) => argv.includes(word));
      if (command === undefined) throw new CheckFailed(`${name} has no such tool`, { node: name });
      return { stdout: '', stderr: '', seconds: 0, ...tools[command], code: tools[command]?.code ?? 0 };
    },
  };
  const node = withTool({ name, api: api({ ...healthy, ...answers }, version), host, sudo: false });
  return {
    ...{ name, member: { name, node, packages: { name: 'apt' } } as unknown as Member, problems: [] },
    overview: { node: name, rabbitmq_version: version, erlang_version: '26.2.5', exchange_types: [] },
    view: undefined,
    probe: { service: 'active', instance: `boot:${name}:1`, startedAt: 100, processes: 1, registered: true },
    installed: { version: `${version}-1`, rabbitmq: version, installedAt: 50, held: false, packages: [] },
    ...{ candidate: undefined, changes: undefined },
    files: { 'rabbitmq.conf': '', 'advanced.config': '', enabled_plugins: '[rabbitmq_management].' },
    disk: { data: 1e6, free: 1e12, freeForPackages: 1e12, isHere: true, canBeKept: true },
    ...facts,
  };
}

/** A survey in which all members see each other, unless a member has its own view. */
export function survey(members: readonly MemberSurvey[], more: Partial<Survey> = {}): Survey {
  const view = members.map(({ name }) => ({ name, type: 'disc', running: true, being_drained: false, partitions: [] }));
  return {
    members: members.map((entry) => ({
      ...entry,
      view: entry.view ?? (entry.overview === undefined ? undefined : view),
    })),
    ...{ flags: [], queues: [], user: { name: 'ops', tags: ['administrator'] }, problems: [] },
    ...more,
  };
}

export const three = (facts: Facts = {}, more: Partial<Survey> = {}): Survey =>
  survey(
    ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'].map((name) => member(name, facts)),
    more,
  );

export const problem = (what: MemberTopic, error: CliError) => ({ problems: [{ what, error }] });

/** `blocker rabbit@mq1: words` or `warning: words`; with the override where there is one. */
export const verdictLines = (verdicts: readonly Verdict[]): readonly string[] =>
  verdicts.map(toStored).map(({ level, node, message, override }) => {
    const suffix = override === undefined ? '' : ` [${override}]`;
    return `${level}${node === undefined ? '' : ` ${node}`}: ${message}${suffix}`;
  });
