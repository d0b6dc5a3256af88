// Wherever check-upgrade blocks, every kind of plan blocks too.
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ManagementApi } from '../../src/api/management-api.ts';
import type { Override } from '../../src/cluster/stored-runs/run-options.ts';
import { checkUpgrade } from '../../src/operations/check-upgrade/check-upgrade.ts';
import { itemsByRequest } from '../helpers/items-by-request.ts';
import { answerOf } from './simulation/answers.ts';
import { powerOff } from './simulation/machine.ts';
import { openScene, type Scene } from './simulation/scene.ts';
import type { World } from './simulation/world.ts';
import { prepareWay } from './upgrade-via/way-scene.ts';

/** Changes to the simulated answers, by path. */
type Changes = Readonly<Record<string, (body: never) => unknown>>;
const given = vi.hoisted(() => ({ changes: {} as Changes }));

vi.mock('./simulation/answers.ts', async (original) => {
  const real = await original<typeof import('./simulation/answers.ts')>();
  const changed: typeof real.answerOf = (world, node, method, path, body) => {
    const answer = real.answerOf(world, node, method, path === 'channels' ? 'bindings' : path, body);
    const change = given.changes[path.replace(/\/%2F$/, '')];
    return change === undefined ? answer : real.ok(change(answer.body as never));
  };
  return { ...real, answerOf: changed };
});
vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('./upgrade-via/way-scene.ts')).offeredVersions,
}));

const plus = (row: object) => (rows: readonly object[]) => [...rows, { vhost: '/', ...row }];
const queue = (more: object): Changes => ({
  queues: plus({ name: 'q', type: 'classic', durable: true, arguments: {}, node: 'rabbit@mq1', ...more }),
});
const binding = (type: string, more: object): Changes => ({
  exchanges: plus({ name: 'x', type }),
  bindings: plus({ source: 'x', destination: 'q', routing_key: 'k', ...more }),
});
const policy = (definition: object) =>
  plus({ name: 'p', pattern: '^none$', 'apply-to': 'all', priority: 0, definition });
const client = (more: object): Changes => ({ connections: plus({ name: 'c', user: 'app', ...more }) });
const flag = (name: string, state: string): Changes => ({
  'feature-flags': (rows: readonly { name: string }[]) => [
    ...rows.filter((row) => row.name !== name),
    { name, state, stability: 'stable' },
  ],
});
const used = (name: string): Changes => ({ 'deprecated-features/used': plus({ name }) });
const delayed: Changes = { overview: (own: object) => ({ ...own, exchange_types: [{ name: 'x-delayed-message' }] }) };
const readOnlyOperatorPolicies: Changes = {
  overview: (own: object) => ({ ...own, is_op_policy_updating_enabled: false }),
};
const ram: Changes = { nodes: (rows: readonly object[]) => rows.map((row) => ({ ...row, type: 'ram' })) };
const ha = policy({ 'ha-mode': 'all' });
const mirroringUsed = used('classic_queue_mirroring');
const transient = { ...queue({ durable: false }), ...used('transient_nonexcl_queues') };
const replyTo = binding('direct', { destination: 'amq.rabbitmq.reply-to.a' });
const stopLast = (world: World) => powerOff(world, world.node('rabbit@mq3'));

/** The check of check-upgrade, the versions, the cluster, a text of the plan's blocker, and its override. */
type Case = readonly [string, string, string, Changes | typeof stopLast, string, Override?];
const refused = 'refused-clients';
const deprecated = 'deprecated-features';
const cases: readonly Case[] = [
  ['clients', '4.0.5', '4.1.3', client({ protocol: 'AMQP 0-9-1', frame_max: 4096 }), 'frame_max', refused],
  ['clients', '3.12.13', '4.2.5', client({ protocol: 'AMQP 0-9-1', frame_max: 4096 }), 'frame_max', refused],
  ['declarations', '4.2.5', '4.3.6', queue({ arguments: { 'x-queue-version': 1 } }), 'x-queue-version', refused],
  ['declarations', '4.1.3', '4.3.6', queue({ arguments: { 'x-queue-version': 1 } }), 'x-queue-version', refused],
  ['declarations', '4.3.1', '4.3.6', queue({ arguments: { 'x-consumer-timeout': 5 } }), 'consumer-timeout', refused],
  ['declarations', '4.3.1', '4.3.6', binding('topic', { routing_key: '#.a.#.b.#' }), 'two #', refused],
  ['declarations', '4.2.5', '4.2.6', binding('x-consistent-hash', { routing_key: '10001' }), '10000', refused],
  ['declarations', '4.2.5', '4.3.6', replyTo, 'reply-to', refused],
  ['declarations', '4.2.9', '4.3.0', replyTo, 'reply-to', refused],
  ['declarations', '4.2.5', '4.3.0', transient, 'transient_nonexcl_queues', deprecated],
  ['declarations', '3.13.7', '4.3.0', queue({ durable: false }), 'transient_nonexcl_queues', deprecated],
  [
    'declarations',
    '4.2.5',
    '4.3.6',
    queue({ arguments: { 'x-queue-master-locator': 'random' } }),
    'locator',
    deprecated,
  ],
  ['declarations', '4.2.5', '4.3.6', { policies: policy({ 'queue-master-locator': 'random' }) }, 'locator', deprecated],
  ['amqp_address_v1', '3.13.7', '4.3.6', client({ protocol: 'AMQP 1-0' }), 'amqp_address_v1', deprecated],
  ['mirroring', '3.13.7', '4.2.5', { policies: ha, ...mirroringUsed }, 'mirror'],
  ['mirroring', '3.13.7', '4.2.5', { 'operator-policies': ha, ...mirroringUsed }, 'mirror'],
  ['delivery-limit', '3.13.7', '4.2.5', readOnlyOperatorPolicies, 'read-only'],
  ['path', '3.13.7', '4.2.5', flag('khepri_db', 'enabled'), 'requires a new cluster'],
  ['path', '4.4.0', '4.99.0', {}, 'does not know'],
  ['flags', '4.1.3', '4.2.5', flag('other', 'state_changing'), 'other', 'flags-off'],
  ['flags', '4.2.5', '4.3.6', flag('rabbitmq_4.2.0', 'unavailable'), 'rabbitmq_4.2.0', 'flags-off'],
  ['khepri', '4.2.5', '4.3.6', flag('khepri_db', 'disabled'), 'khepri_db is off'],
  ['khepri', '4.2.5', '4.3.6', flag('khepri_db', 'state_changing'), 'khepri_db is off'],
  ['plugins', '4.2.5', '4.3.6', delayed, 'delayed_message', 'config-blockers'],
  ['ram-nodes', '4.2.5', '4.3.6', ram, 'RAM node', 'ram-nodes'],
  ['nodes', '4.1.3', '4.2.5', stopLast, 'rabbit@mq3'],
];

let scene: Scene;
afterEach(() => scene.end());

function open(from: string, to: string, change: Case[3]): void {
  given.changes = typeof change === 'function' ? {} : change;
  const shape = { old: `${from}-1`, new: `${to}-1`, khepri: false, between: ['3.13.7-1', '4.2.5-1'] };
  scene = prepareWay(openScene({ shape, options: { overrides: [] } }));
  for (const one of scene.world.flags) one.state = 'enabled';
  if (typeof change === 'function') change(scene.world);
}

function report(to: string) {
  const { world } = scene;
  const request = async (method: string, path: string) =>
    answerOf(world, world.node('rabbit@mq1'), method, path, undefined).body;
  return checkUpgrade({ request, items: itemsByRequest(request) } as unknown as ManagementApi, to, []);
}

const kinds = [{ kind: 'upgrade' }, { kind: 'upgrade-all-at-once' }, { kind: 'upgrade-via', via: 'auto' }] as const;

describe.each(kinds)('the plan of $kind', (kind) => {
  const blockers = async (overrides: readonly Override[]) => {
    const { printed } = await scene.useWith('plan', { ...kind, featureFlags: 'ask', overrides });
    return printed.split(/^\d+ blockers?: .*/m)[1] ?? '';
  };

  it.for(cases)('blocks like %s from %s to %s: case %#', async (row) => {
    const [check, from, to, change, text, override] = row as Case;
    open(from, to, change);
    const { findings } = await report(to);
    expect(findings).toContainEqual(expect.objectContaining({ check, level: 'blocker' }));
    expect(await blockers([])).toContain(text);
    if (override !== undefined) expect(await blockers([override])).not.toContain(text);
  });
});

it('has a case for every check of check-upgrade that runs', async () => {
  open('3.13.7', '4.3.6', flag('khepri_db', 'disabled'));
  const { passed, findings } = await report('4.3.6');
  const names = [...passed, ...findings.map(({ check }) => check)];
  expect(names).toContain('ram-nodes');
  expect(cases.map(([check]) => check)).toEqual(expect.arrayContaining(names));
});
