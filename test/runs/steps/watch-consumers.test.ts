import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { endedOf, openScene, patch, type SceneOptions, series } from '../../operations/simulation/scene.ts';
import { storedPath } from '../../operations/stored-run.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));

const [home, other] = ['rabbit@mq2', 'rabbit@mq1'];

/** The queue `pricing` lives on the node that stops. Its consumer ignores the cancel, and a publisher shares its user. */
function open(options: SceneOptions['options'], { returns = true, node = other, args = {}, shape = patch } = {}) {
  const scene = openScene({ shape, options: { kind: 'restart', nodes: [home], overrides: [], ...options } });
  onTestFinished(() => scene.end());
  const { world } = scene;
  world.queues.push({ name: 'pricing', type: 'classic', members: [home], leader: home, arguments: args });
  const closed: string[] = [];
  const subscribe = () => void world.clients.push({ name: 'again', node: other, queue: 'pricing' });
  const client = (name: string, queue?: string) => ({
    ...{ name, node, queue },
    onClose: () => void (closed.push(name) && queue && returns && subscribe()),
  });
  const consumer = client('consumer', 'pricing');
  world.clients = [consumer, client('publisher')];
  const cancel = () => void Object.assign(consumer, { queue: undefined });
  const leave = () => void world.clients.splice(world.clients.indexOf(consumer) >>> 0, 1);
  return { ...scene, closed, cancel, leave, subscribe, consumer };
}

it.each([
  [{ kind: 'restart' }, 'prove-down'],
  [{ kind: 'restart-node' }, 'prove-down'],
  [{ kind: 'upgrade' }, 'prove-down'],
  [{ kind: 'remove-node', overrides: ['queue-loss'] }, 'leave'],
] as const)('%j names the consumer, and closes only its connection', async (options, state) => {
  const scene = open(options);
  const { code, printed } = await scene.use('run', { meanwhile: { [state]: scene.cancel } });
  expect(printed).toContain('cancels the consumers of its classic queues: user app at 10.0.0.7 (pricing)');
  expect([code, scene.closed], endedOf(scene)).toEqual([0, ['consumer']]);
});

it('closes the new connection of a consumer that the drain has moved', async () => {
  const scene = open({}, { node: home });
  const stream = { name: 'stream', node: other, protocol: 'stream' };
  const move = () => {
    Object.assign(scene.consumer, { name: 'moved', node: other });
    scene.world.clients.push(stream);
  };
  const { code } = await scene.use('run', { meanwhile: { 'verify-drain': move, 'prove-down': scene.cancel } });
  expect([code, scene.closed, scene.world.clients.includes(stream)]).toEqual([0, ['consumer'], true]);
});

it.each([
  ['it owns an exclusive queue', 'moved', [], 75],
  ['the owner of an exclusive queue is unknown', undefined, [], 75],
  ['another connection owns the exclusive queue', 'publisher', ['consumer'], 0],
] as const)('judges a new connection that may be the consumer, if %s', async (_, owner, closed, code) => {
  const scene = open({}, { node: home });
  const move = () => {
    Object.assign(scene.consumer, { name: 'moved', node: other });
    scene.world.exclusiveQueues.push({ name: 'replies', owner });
  };
  const ended = await scene.use('run', { meanwhile: { 'verify-drain': move, 'prove-down': scene.cancel } });
  expect([ended.code, scene.closed], endedOf(scene)).toEqual([code, closed]);
  expect(scene.world.story.some((line) => line.includes('may also own an exclusive queue'))).toBe(code === 75);
});

it.each([
  ['closes its connection', series, ['consumer'], 0],
  ['pauses if the server cannot name its connection', patch, [], 75],
] as const)('for a cancelled consumer of AMQP 1.0, %s', async (_, shape, closed, code) => {
  const scene = open({}, { shape });
  Object.assign(scene.consumer, { protocol: 'AMQP 1-0' });
  const ended = await scene.use('run', { meanwhile: { 'prove-down': scene.cancel } });
  expect([ended.code, scene.closed], endedOf(scene)).toEqual([code, closed]);
  expect(ended.printed.includes('It cannot close')).toBe(code === 75);
});

it('pauses for an expiring queue whose moved consumer stays away', async () => {
  const scene = open({}, { node: home, returns: false, args: { 'x-expires': 60_000 } });
  const move = () => void Object.assign(scene.consumer, { name: 'moved', node: other });
  expect((await scene.use('run', { meanwhile: { 'verify-drain': move, 'prove-down': scene.cancel } })).code).toBe(75);
});

it('closes the connection also after a kill, and before a long soak', async () => {
  const scene = open({ soak: 600 });
  await scene.use('run', { meanwhile: { 'prove-down': scene.cancel }, killedIn: 'start' });
  await scene.use('resume', { killedIn: 'soak' });
  expect(scene.closed).toEqual(['consumer']);
});

it.each([false, true])('pauses until the queue has a consumer; keeping connections: %s', async (keepConnections) => {
  const scene = open({ keepConnections }, { returns: false });
  expect((await scene.use('run', { meanwhile: { 'prove-down': scene.cancel } })).code).toBe(75);
  expect(endedOf(scene)).toMatch(/user app at 10.0.0.7: queue pricing has no consumer.*resume --accept/);
  expect([(await scene.use('resume')).code, scene.closed]).toEqual([75, keepConnections ? [] : ['consumer']]);
  scene.subscribe();
  expect((await scene.use('resume')).code).toBe(0);
});

it.each([
  ['stop', ['consumer']],
  ['reconnected', []],
])('resumes with the notes that 0.2.0 wrote in the stage %s', async (stage, closed) => {
  const scene = open({}, { returns: false });
  await scene.use('run', { killedIn: 'prove-down' });
  scene.cancel();
  const runs = join(scene.one.stateDirectory, 'runs');
  copyFileSync(storedPath(`consumers/${stage}/consumers.json`), join(runs, ...readdirSync(runs), 'consumers.json'));
  expect([(await scene.use('resume')).code, scene.closed]).toEqual([75, closed]);
  expect(endedOf(scene)).toContain('user app at 10.0.0.7: queue pricing has no consumer');
  scene.subscribe();
  expect((await scene.use('resume')).code).toBe(0);
});

it('says that the queue is gone, and the override accepts that', async () => {
  const scene = open({ overrides: ['missing-queues'] }, { returns: false });
  const vanish = () =>
    void (scene.world.queues.at(-1)?.name === 'pricing' && [scene.world.queues.pop(), scene.cancel()]);
  await scene.use('run', { meanwhile: { 'prove-down': vanish } });
  expect(endedOf(scene)).toContain('pricing no longer exists, and messages for it are dropped');
  expect((await scene.use('resume', { changed: { timeouts: {}, overrides: ['lost-consumers'] } })).code).toBe(0);
});

it.each([
  ['before the drain', {}, 'await-quorum'],
  ['between the drain and the stop', {}, 'verify-drain'],
  ['after the drain has disconnected it', { node: home }, 'verify-drain'],
  ['with its temporary queue', { args: { 'x-expires': 60_000 } }, 'prove-down'],
] as const)('only warns of a consumer that leaves %s', async (_, client, state) => {
  const scene = open({}, client);
  expect([(await scene.use('run', { meanwhile: { [state]: scene.leave } })).code, scene.closed]).toEqual([0, []]);
  expect(endedOf(scene)).toContain('consumers have not come back to pricing');
});
