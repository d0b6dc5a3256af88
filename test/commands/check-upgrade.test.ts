import { describe, expect, it } from 'vitest';
import command from '../../src/commands/check-upgrade.ts';
import { Unavailable } from '../../src/errors.ts';
import { checkUpgrade } from '../../src/operations/check-upgrade/check-upgrade.ts';
import type { Report } from '../../src/operations/check-upgrade/report.ts';
import { run } from '../cli/world.ts';
import { type Answers, administrator, fakeApi, requests, runCommand } from './fakes.ts';

const mq1 = { name: 'rabbit@mq1', type: 'disc', running: true, enabled_plugins: [] };
const flag = (name: string, state: string) => ({ 'GET feature-flags': [{ name, state, stability: 'stable' }] });

const broker = (version: string, answers: Answers = {}, overview: object = {}): Answers => ({
  ...administrator,
  ...Object.fromEntries(
    [
      'feature-flags',
      'policies',
      'operator-policies',
      'queues',
      'connections',
      'channels',
      'consumers',
      'exchanges',
      'bindings',
    ].map((list) => [`GET ${list}`, []]),
  ),
  'GET overview': {
    node: mq1.name,
    rabbitmq_version: version,
    exchange_types: [],
    listeners: [{ protocol: 'amqp' }],
    ...overview,
  },
  'GET nodes': [mq1],
  'GET parameters': [],
  ...answers,
});

function queues(...some: readonly object[]): Answers {
  const all = some.map((queue) => ({
    vhost: 'shop',
    type: 'classic',
    durable: true,
    auto_delete: false,
    arguments: {},
    ...queue,
  }));
  return { 'GET queues': all, 'GET queues/shop': all };
}

const check = (answers: Answers, to = '4.3', permitted: string[] = []) => checkUpgrade(fakeApi(answers), to, permitted);
const blockers = ({ findings }: Report) =>
  findings.filter(({ level }) => level === 'blocker').map(({ check }) => check);
const unchecked = (report: Report) => report.not_checked.map(({ check }) => check);

it.each([
  ['3.13.7', '4.3', ['4.2.9', '4.3.9']],
  ['3.11.2', '4.1.3', ['3.11.28', '3.12.14', '3.13.7', '4.1.3']],
  ['4.3.99', '4.3', ['4.3.99']],
])('passes a ready cluster from %s to %s', async (from, to, stops) => {
  const report = await check(broker(from), to);
  expect([report.blocked, report.hops.map((hop) => hop.to)]).toEqual([false, stops]);
});

const delayed = { exchange_types: [{ name: 'x-delayed-message' }] };
const newer = { ...mq1, name: 'rabbit@mq2', applications: [{ name: 'rabbit', version: '4.2.5' }] };

it.each([
  ['a downgrade', broker('4.0.5'), '3.13', 'path'],
  ['a downgrade of a node that did not answer', broker('4.0.5', { 'GET nodes': [mq1, newer] }), '4.1', 'path'],
  ['a future series', broker('4.0.5'), '4.99', 'path'],
  ['a series that never existed', broker('3.13.7'), '3.14', 'path'],
  ['3.13 with Khepri', broker('3.13.7', flag('khepri_db', 'enabled')), '4.3', 'path'],
  ['a disabled flag', broker('3.13.7', flag('message_containers', 'disabled')), '4.3', 'flags'],
  ['a flag that is changing', broker('3.13.7', flag('message_containers', 'state_changing')), '4.3', 'flags'],
  ['Mnesia on 4.2', broker('4.2.5', flag('khepri_db', 'disabled')), '4.3', 'khepri'],
  ['delayed messages', broker('4.2.5', flag('khepri_db', 'enabled'), delayed), '4.3', 'plugins'],
  [
    'a binding that a later patch refuses',
    broker('4.3.1', { 'GET bindings': [{ vhost: '/', source: 'amq.topic', routing_key: '#.a.#.b.#' }] }),
    '4.3',
    'declarations',
  ],
  ['a RAM node', broker('3.13.7', { 'GET nodes': [{ ...mq1, type: 'ram' }] }), '4.3', 'ram-nodes'],
  ['a stopped node', broker('4.2.5', { 'GET nodes': [mq1, { ...newer, running: false }] }), '4.2', 'nodes'],
  [
    'small frames',
    broker('3.12.13', { 'GET connections': [{ protocol: 'AMQP 0-9-1', frame_max: 4096 }] }),
    '4.3',
    'clients',
  ],
])('blocks for %s', async (_, answers, to, name) => {
  expect(blockers(await check(answers, to))).toEqual([name]);
});

it('blocks Khepri too while it would delete delayed messages', async () => {
  expect(blockers(await check(broker('3.13.7', {}, delayed)))).toEqual(['khepri', 'plugins']);
});

it('names what behaves differently, and mentions what the cluster does not show', async () => {
  const answers = queues({ name: 'retry', arguments: { 'x-dead-letter-exchange': '' } });
  const reportFor = (plugins?: string[]) =>
    check(broker('3.13.7', { ...answers, 'GET nodes': [{ ...mq1, enabled_plugins: plugins }] }));
  const { findings, blocked } = await reportFor(['rabbitmq_prometheus']);
  expect([blocked, findings[0]?.objects]).toEqual([false, [{ kind: 'queue', vhost: 'shop', name: 'retry' }]]);
  expect(JSON.stringify(findings)).toMatch(/x-death.*stuck consumer.*transaction.*Raft metrics/);
  expect(JSON.stringify(await reportFor([]))).not.toMatch(/Raft|Auth0/);
  expect(JSON.stringify((await reportFor()).not_checked)).toMatch(/Auth0.*Raft/);
});

it('advises no command that enables Khepri before 4.2', async () => {
  const report = await check(broker('3.13.7', flag('khepri_db', 'disabled')));
  expect(JSON.stringify(report)).not.toContain('enable_feature_flag');
});

describe('transient queues', () => {
  const answers = broker('3.12.13', {
    ...queues(
      { name: 'amq.gen-1', durable: false },
      { name: 'own', durable: false, exclusive: true },
      { name: 'stomp-subscription-1', durable: false },
    ),
    'GET consumers': [
      { queue: { vhost: 'shop', name: 'amq.gen-1' }, channel_details: { user: 'app', peer_host: '10.0.0.7' } },
      { queue: { vhost: '/', name: 'amq.gen-1' }, channel_details: { user: 'other' } },
    ],
  });

  it('come first, with their consumers and the change to the application', async () => {
    expect((await check(answers)).findings[0]).toMatchObject({
      level: 'blocker',
      objects: [
        { kind: 'queue', vhost: 'shop', name: 'amq.gen-1' },
        { kind: 'client', name: 'app from 10.0.0.7' },
      ],
      advice: expect.stringMatching(/^Change the application/),
    });
  });

  it('do not block where they are permitted', async () => {
    expect(blockers(await check(answers, '4.2'))).toEqual([]);
    expect(blockers(await check(answers, '4.3', ['transient_nonexcl_queues']))).toEqual([]);
  });
});

it.each([
  ['3.13.7', '4.3', [], 'blocker'],
  ['3.13.7', '4.3', ['amqp_address_v1'], 'warning'],
  ['3.13.7', '4.2', [], undefined],
  ['4.0.5', '4.3', [], undefined],
])('judges the addresses of an AMQP 1.0 client from %s to %s, permitting %j', async (from, to, permitted, level) => {
  const answers = broker(from, { 'GET connections': [{ protocol: 'AMQP 1-0', user: 'app', peer_host: 'web1' }] });
  const found = (await check(answers, to, permitted)).findings.find(({ check }) => check === 'amqp_address_v1');
  expect([found?.level, found?.objects[0]?.name]).toEqual([level, level && 'app from web1']);
});

describe('a mirroring operator policy', () => {
  const policy = {
    vhost: 'shop',
    name: 'ha',
    pattern: '.*',
    'apply-to': 'queues',
    priority: 0,
    definition: { 'ha-mode': 'all' },
  };
  it.each([
    [true, { type: 'quorum' }, 'blocker', /clear_operator_policy/],
    [false, {}, 'blocker', /migrate-queues plan -p shop/],
    [false, { auto_delete: true }, 'blocker', /^Change the application/],
    [false, { exclusive: true }, 'warning', /^The operator policy ha in shop belongs to/],
  ])('writable: %s, with the queue %j, is a %s', async (isWritable, queue, level, advice) => {
    const answers = { 'GET operator-policies': [policy], ...queues({ name: 'orders', ...queue }) };
    const { findings } = await check(broker('3.13.7', answers, { is_op_policy_updating_enabled: isWritable }));
    expect(findings[0]).toMatchObject({ check: 'mirroring', level, advice: expect.stringMatching(advice) });
  });
});

describe('mirroring in several policies', () => {
  const ha = { name: 'ha', pattern: '.*', 'apply-to': 'all', priority: 0, definition: { 'ha-mode': 'all' } };
  const link = { name: 'federation: events -> west', arguments: { 'x-internal-purpose': 'federation' } };
  const answers = broker('3.13.7', {
    ...queues({ name: 'orders' }, { name: 'replies', auto_delete: true }, link),
    'GET policies': ['shop', 'mail'].map((vhost) => ({ ...ha, vhost })),
    'GET operator-policies': [{ ...ha, vhost: 'shop' }],
    'GET queues/mail': [],
  });

  it('is one blocker that names the upgrade, and only the queues that it converts', async () => {
    const report = await check(answers);
    const [found] = report.findings;
    expect(blockers(report)).toEqual(['mirroring']);
    expect(found?.objects.map(({ name }) => name)).toEqual(['ha', 'ha', 'ha', 'orders']);
    expect(found?.advice).toContain('rabbitctl rolling-upgrade --to 4.3.9 --via auto --migrate-queues --khepri plan');
    expect(found?.advice).toMatch(/stay classic.*replies.*federation: events/);
  });

  it('names no patch of a version on the way, which depends on the packages', async () => {
    const { findings, not_checked } = await check(answers);
    expect(JSON.stringify([findings, not_checked]).match(/(?<=for |in |on )4\.2\.\w+/g)).toSatisfy(
      (versions: string[]) => versions.every((version) => version === '4.2.x'),
    );
  });
});

it('warns of a federated exchange that a restart harms, also by the change of its mirroring policy', async () => {
  const definition = { 'ha-mode': 'all', 'federation-upstream': 'west' };
  const { findings } = await check(
    broker('3.13.7', {
      ...queues(),
      'GET policies': [{ vhost: 'shop', name: 'both', pattern: '.*', 'apply-to': 'all', priority: 0, definition }],
      'GET exchanges': [{ vhost: 'shop', name: 'events', policy: 'both' }],
      'GET parameters': [{ vhost: 'shop', component: 'federation-upstream', name: 'west', value: { uri: 'amqp://' } }],
      'GET global-parameters/cluster_name': { value: 'prod' },
    }),
  );
  expect(findings.filter(({ check }) => ['mirroring', 'federation'].includes(check))).toMatchObject([
    { level: 'blocker', advice: expect.stringContaining('restarts the links') },
    { level: 'warning', advice: expect.stringContaining('--resource-cleanup-mode never west') },
  ]);
});

it('advises no deletion of an exclusive queue', async () => {
  const queue = { name: 'spring.gen-1', exclusive: true, arguments: { 'x-queue-master-locator': 'client-local' } };
  const { findings } = await check(broker('3.13.7', queues(queue)));
  expect(findings[0]).toMatchObject({ level: 'blocker', advice: expect.not.stringContaining('delete_queue') });
});

it.each([
  ['own', { 'max-length': 5 }, 'blocker', 'update_policy --unset queue-master-locator own'],
  ['bare', {}, 'blocker', 'clear_policy bare'],
  ['bare', {}, 'blocker', 'The policy bare sets nothing else'],
  ['AWS-DEFAULT-POLICY', {}, 'warning', 'the provider of the cluster'],
])('judges queue-master-locator in the policy %s', async (name, keys, level, advice) => {
  const policy = { vhost: '/', name, pattern: '.*', definition: { 'queue-master-locator': 'random', ...keys } };
  const { findings } = await check(broker('3.13.7', { 'GET policies': [policy] }));
  expect(findings[0]).toMatchObject({ level, advice: expect.stringContaining(advice) });
});

describe('missing data', () => {
  it('includes the queues and clients of a stopped node', async () => {
    const report = await check(broker('3.13.7', { 'GET nodes': [mq1, { name: 'rabbit@mq2', running: false }] }));
    expect(unchecked(report)).toEqual(expect.arrayContaining(['declarations', 'clients']));
  });

  it('is listed, and never passes', async () => {
    const nodes = { 'GET nodes': [mq1, { ...mq1, name: 'rabbit@mq2' }] };
    const report = await check(broker('3.13.7', nodes, { disable_stats: true, listeners: undefined }));
    const names = ['clients', 'nodes', 'global_qos', 'amqp_address_v1', 'retained-messages', 'config'];
    expect(unchecked(report)).toEqual(expect.arrayContaining(names));
    expect(report.passed.filter((name) => unchecked(report).includes(name))).toEqual([]);
  });

  const answers = broker('3.12.13', queues({ name: 'replies', durable: false }));
  it.each(Object.keys(broker('')))('ends the command if %s fails', async (request) => {
    await expect(check({ ...answers, [request]: new Unavailable('lost') })).rejects.toThrow('lost');
  });

  it('refuses a user whose lists would be incomplete', async () => {
    const user = { 'GET whoami': { name: 'ci', tags: ['monitoring'] } };
    await expect(check(broker('3.13.7', user))).rejects.toMatchObject({ exitCode: 77 });
  });
});

it('only reads, shortens long lists and escapes names', async () => {
  const many = Array.from({ length: 500 }, (_, index) => ({ name: `q\x1b[2J${index}`, durable: false }));
  const { result, seen } = await runCommand(command, {
    flags: { to: '4.3' },
    answers: broker('4.0.5', queues(...many)),
  });
  let text = '';
  const code =
    result?.kind === 'passed' &&
    (await result.start((_, chunk) => {
      text += chunk;
    }));
  expect([code, text.includes('\x1b')]).toEqual([69, false]);
  expect(text).toMatch(/Not checked.*With SSH.*rolling-upgrade --to 4\.3\.9 --via auto plan\n/s);
  expect(text).toContain('and 490 more');
  expect(requests(seen).filter((request) => !request.startsWith('GET '))).toEqual([]);
  expect(seen.length).toBeLessThan(20);
});

it.each(['', '--to=', '--to=4', '--to=latest', '--to=4.03', '--to=4.3 --permitted=mirroring'])(
  'refuses "%s"',
  async (line) => {
    expect(await run(['check-upgrade', ...line.split(' ').filter(Boolean)])).toMatchObject({ code: 64, stdout: '' });
  },
);
