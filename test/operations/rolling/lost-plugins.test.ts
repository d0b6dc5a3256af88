import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { machineOf } from '../simulation/restart-work.ts';
import { endedOf, openScene, type SceneOptions, statesOf } from '../simulation/scene.ts';
import type { SimulatedNode } from '../simulation/world.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('../simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));

/** With `meanwhile`, all nodes lack these once the first one starts. */
function open(lacks: SimulatedNode['lacks'], options: SceneOptions = {}) {
  const scene = openScene(options);
  onTestFinished(() => scene.end());
  scene.world.plugins.push('rabbitmq_mqtt');
  const setLacks = (value: SimulatedNode['lacks']) => {
    for (const node of scene.world.nodes) node.lacks = value;
  };
  const stops = () => statesOf(scene).filter((state) => state === 'stop').length;
  return { ...scene, setLacks, stops, meanwhile: { start: () => setLacks(lacks) } };
}

const accepting = { changed: { timeouts: {}, overrides: ['lost-plugins'] } } as const;

it.each([
  [{ kind: 'upgrade' }, 1],
  [{ kind: 'restart' }, 1],
  [{ kind: 'restart-node', nodes: ['rabbit@mq2'] }, 1],
  [{ kind: 'upgrade-all-at-once' }, 3],
] as const)('%j pauses until the plugin is back', async (options, stops) => {
  const scene = open(['rabbitmq_mqtt'], { options });
  expect((await scene.use('run', { meanwhile: scene.meanwhile })).code).toBe(75);
  expect(endedOf(scene)).toMatch(/came back without the plugin rabbitmq_mqtt.*plugins enable rabbitmq_mqtt/);
  expect([(await scene.use('resume')).code, scene.stops()]).toEqual([75, stops]);
  scene.setLacks([]);
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
});

it.each([
  [['amqp:5672'], 'came back without the listener amqp:5672'],
  ['the answer', 'its plugins and listeners are unknown'],
] as const)('pauses for a node that lacks %j, until the override accepts that', async (lacks, text) => {
  const scene = open(lacks);
  expect([(await scene.use('run', { meanwhile: scene.meanwhile })).code, scene.stops()]).toEqual([75, 1]);
  expect(endedOf(scene)).toContain(text);
  expect((await scene.use('resume', accepting)).code, endedOf(scene)).toBe(0);
});

it.each(['resume', 'resume --take-over'] as const)('compares after a kill and a %s', async (action) => {
  const scene = open(['rabbitmq_mqtt']);
  await scene.use('run', { meanwhile: scene.meanwhile, killedIn: 'await-rejoin' });
  await scene.sleep(600);
  const { code } = await scene.use(action, {}, action === 'resume' ? scene.one : scene.other);
  expect([code, scene.stops(), endedOf(scene)]).toEqual([75, 1, expect.stringContaining('without the plugin')]);
});

it('does not expect the listener of a plugin that was disabled before the run', async () => {
  const scene = open(['http/web-mqtt:15675']);
  expect((await scene.use('run', { meanwhile: scene.meanwhile })).code, endedOf(scene)).toBe(0);
});

it('does not begin if a node does not list its plugins', async () => {
  const scene = open([]);
  scene.setLacks('the answer');
  const { code, printed } = await scene.use('run');
  expect([code, printed]).toEqual([69, expect.stringContaining('did not list its plugins and listeners')]);
});

it('expects to lose a plugin that ends with the target version', async () => {
  const scene = open(['rabbitmq_amqp1_0'], { shape: { old: '3.13.7-1', new: '4.0.9-1', khepri: false } });
  scene.world.plugins.push('rabbitmq_amqp1_0');
  expect((await scene.use('run', { meanwhile: scene.meanwhile })).code, endedOf(scene)).toBe(0);
});

it.each([
  ['listeners.tcp = none', 'amqp:5672', 0],
  ['management.tcp.port = 15673', 'http:15672', 0],
  ['mqtt.listeners.tcp = none', 'amqp:5672', 75],
  ['tcp_listen_options.backlog = 512', 'amqp:5672', 75],
])('with "%s" in the file of --put, the loss of %s ends with %i', async (setting, listener, code) => {
  const scene = open([listener], { options: { kind: 'restart', overrides: [] } });
  const put = join(scene.one.stateDirectory, '../50-limits.conf');
  writeFileSync(put, `${setting}\n`);
  for (const node of scene.world.nodes) machineOf(node).settings = '';
  expect((await scene.useWith('run', { put }, { meanwhile: scene.meanwhile })).code, endedOf(scene)).toBe(code);
});
