import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lockParameter, planParameter } from '../../src/cluster/stored-runs/lock-record.ts';
import { NewerRecord, UnreadableRecord } from '../../src/cluster/stored-runs/stored-version.ts';
import { Locked } from '../../src/errors.ts';
import { recordedRuns } from '../../src/runs/records/journal.ts';
import { expectGone, fourth, mq1, mq2, mq3, mq4, open } from './remove-node-scene.ts';
import { broken, openIncident } from './simulation/incidents.ts';
import { crash, startBroker } from './simulation/machine.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';
import type { AnyOptions } from './specs.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

function openRun(options: Partial<AnyOptions>): Scene {
  const scene = openScene({ options });
  onTestFinished(scene.end);
  return scene;
}

const kill =
  ({ world }: Scene, name: string) =>
  () =>
    crash(world, world.node(name), false);
const warningsOf = ({ events }: Scene) => events.flatMap((event) => (event.event === 'warning' ? event.message : []));

async function startAgain({ world, sleep }: Scene, name: string): Promise<void> {
  startBroker(world, world.node(name), undefined);
  await sleep(400);
}

it('does not report the nodes that the run stops itself', async () => {
  const scene = openRun({ kind: 'restart' });
  await scene.use('run');
  expect(warningsOf(scene).join()).not.toContain('down or cut off');
  expect(scene.events.at(-1)).toMatchObject({ outcome: 'done', missingMembers: [], splitMembers: [] });
});

it('names a member that fails in the last step', async () => {
  const scene = openRun({ kind: 'restart' });
  await scene.use('run', { meanwhile: { release: kill(scene, mq1) } });
  expect(warningsOf(scene)).toContain(`the member ${mq1} is down or cut off`);
  expect(scene.events.at(-1)).toMatchObject({
    outcome: 'done',
    missingMembers: [mq1],
    hint: expect.stringContaining(`start-node ${mq1}`),
  });
});

it.each(['verify-drain', 'stop-app'] as const)('remove-node revives its node if a peer fails in %s', async (state) => {
  const scene = open();
  await scene.use('run', { meanwhile: { [state]: kill(scene, mq2) } });
  expect(fourth(scene).drained).toBe(false);
  expect(scene.events.at(-1)).toMatchObject({
    message: `the cluster needs ${mq4}, because ${mq2} is down or cut off`,
    hint: expect.stringMatching(/back in service.*start-node rabbit@mq2/s),
  });
  await startAgain(scene, mq2);
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
  expectGone(scene);
});

it.each([
  ['drain-node', 'verify-drain'],
  ['drain-node', 'verify'],
  ['restart-node', 'verify-drain'],
] as const)('%s revives its node if a peer fails in %s', async (kind, state) => {
  const scene = openRun({ kind, nodes: [mq3] });
  await scene.use('run', { meanwhile: { [state]: kill(scene, mq2) } });
  expect(scene.events.at(-1)).toMatchObject({ outcome: 'paused', reason: state, nodes: { [mq3]: 'to-do' } });
  expect(scene.world.node(mq3).drained).toBe(false);
  await startAgain(scene, mq2);
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
  expect(scene.world.node(mq3).drained).toBe(kind === 'drain-node');
});

it('the abort of a drain does not call a revived node done', async () => {
  const scene = openRun({ kind: 'drain-node', nodes: [mq3] });
  await scene.use('run', { meanwhile: { verify: kill(scene, mq2) } });
  await scene.use('abort');
  expect(scene.events.at(-1)).toMatchObject({ outcome: 'aborted', nodes: { [mq3]: 'to-do' } });
});

it('revives a node whose peers have all failed, and names them', async () => {
  const scene = openRun({ kind: 'drain-node', nodes: [mq3] });
  await scene.use('run', { meanwhile: { 'verify-drain': () => [mq1, mq2].map((name) => kill(scene, name)()) } });
  expect(scene.world.node(mq3).drained, endedOf(scene)).toBe(false);
  expect(scene.events.at(-1)).toMatchObject({ missingMembers: [mq1, mq2] });
});

it('keeps the stopped node in the lock if a resume ends before its first step', async () => {
  const scene = openRun({});
  await scene.use('run', { interruptedOn: 'installing RabbitMQ' });
  await scene.use('resume', { killedOn: '"resumed":true' });
  expect(scene.world.parameters.get(lockParameter)).toMatchObject({ state: 'install', paused: false });
});

it('an abort names the missing member', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { 'verify-drain': kill(scene, mq2) } });
  await scene.use('abort');
  expect(scene.events.at(-1)).toMatchObject({ outcome: 'aborted', missingMembers: [mq2] });
});

/** A partitioned cluster with the lock and the plan of another machine's run. */
function openLocked(change: object = {}): Scene {
  const scene = openIncident('partitioned');
  onTestFinished(scene.end);
  const owner = { user: 'ann', host: 'far', pid: 1 };
  const lock = { run: 'r', kind: 'upgrade', members: [mq1, mq2, mq3], owner, paused: true, up: [mq1], ...change };
  scene.world.parameters.set(lockParameter, lock).set(planParameter, { run: 'r' });
  return scene;
}

it.each(['resume', 'resume --take-over', 'abort'] as const)(
  'a repair returns the lock of a paused run after %s',
  async (action) => {
    const scene = openLocked();
    const before = new Map(scene.world.parameters);
    await scene.use('run', { killedIn: 'set-aside' });
    expect(scene.world.parameters.get(lockParameter)).toMatchObject({ kind: 'repair-node' });
    const { code } = await scene.use(action, {}, action.endsWith('over') ? scene.other : scene.one);
    expect(code, endedOf(scene)).toBe(action === 'abort' ? 76 : 0);
    expect(scene.world.parameters).toEqual(before);
  },
);

it.each([
  [{ paused: false }, Locked],
  [{ node: broken, state: 'install' }, Locked],
  [{ version: 2 }, NewerRecord],
  [{ owner: undefined }, UnreadableRecord],
])('a lock with %o keeps a repair out', async (change, kind) => {
  const scene = openLocked(change);
  const before = new Map(scene.world.parameters);
  expect((await scene.use('run')).error).toBeInstanceOf(kind);
  expect(scene.world.parameters).toEqual(before);
});

it('a take-over refuses the plan of a newer rabbitctl before any write', async () => {
  const scene = openRun({ kind: 'restart' });
  const { parameters } = scene.world;
  await scene.use('run', { interruptedIn: 'gate' });
  parameters.set(planParameter, { ...(parameters.get(planParameter) as object), version: 99 });
  const before = new Map(parameters);
  expect((await scene.use('resume --take-over', {}, scene.other)).error).toBeInstanceOf(NewerRecord);
  expect(parameters).toEqual(before);
});

it.each(['applications.json', 'consumers.json', 'flows.json'])(
  'a newer %s is refused before any write',
  async (name) => {
    const scene = openRun({ kind: 'restart' });
    await scene.use('run', { interruptedIn: 'gate' });
    const stored = () => [new Map(scene.world.parameters), recordedRuns(scene.one.stateDirectory)];
    const before = stored();
    for (const { directory } of recordedRuns(scene.one.stateDirectory))
      writeFileSync(join(directory, name), '{"version":2}');
    for (const action of ['resume', 'abort'] as const)
      expect((await scene.use(action)).error).toBeInstanceOf(NewerRecord);
    expect(stored()).toEqual(before);
  },
);

it('a resumed stop-cluster stops a node that was started during its pause', async () => {
  const scene = openRun({ kind: 'stop-cluster', overrides: [] });
  await scene.use('run', { killedIn: 'verify' });
  for (const node of scene.world.nodes) startBroker(scene.world, node, undefined);
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
});
