import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import { channelError, nodeDown, stamp, wrongType } from '../../checks/applications/log-lines.ts';
import { openScene, type Scene, type SceneOptions, statesOf } from '../../operations/simulation/scene.ts';
import { prepareWay, versionsIn, wayFrom } from '../../operations/upgrade-via/way-scene.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('../../operations/upgrade-via/way-scene.ts')).offeredVersions,
}));

function open(options: SceneOptions = {}): Scene {
  const scene = openScene(options);
  onTestFinished(() => scene.end());
  return scene;
}

/** A client that the first node refuses at regular intervals between `begin` and `end`. */
function refusedClient({ world }: Scene, detail = wrongType(), intervalMs = 2000) {
  let [from, to] = [Infinity, Infinity];
  world.loggedErrors = (node) => {
    const lines = [];
    for (let at = from; at <= Math.min(to, world.timeline.now()); at += intervalMs)
      lines.push(`${stamp(at)}${channelError()} ${detail}`);
    return node === world.nodes[0] ? lines.slice(-12) : [];
  };
  return {
    begin: () => {
      from = Math.min(from, world.timeline.now());
    },
    end: () => {
      to = Math.min(to, world.timeline.now());
    },
  };
}

const ended = ({ events }: Scene) => events.findLast((event) => event.event === 'ended');
const warnings = (scene: Scene) => ended(scene)?.applicationWarnings?.map(({ message }) => message) ?? [];
const stops = (scene: Scene) => statesOf(scene).filter((state) => state === 'stop').length;

it.each([
  ['upgrade', 1],
  ['restart', 1],
  ['upgrade-all-at-once', 3],
] as const)('%s pauses before its next step until the refusal ends', async (kind, stopped) => {
  const scene = open({ options: { kind } });
  const client = refusedClient(scene);
  expect(await scene.use('run', { meanwhile: { start: client.begin } })).toMatchObject({ code: 75 });
  expect(ended(scene)).toMatchObject({
    reason: 'watch-clients',
    message: expect.stringMatching(/app .*406.*'orders'/),
  });
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect([stops(scene), statesOf(scene).includes('flags')]).toEqual([stopped, false]);
  client.end();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expect(warnings(scene)).toEqual([]);
  expect(JSON.stringify(scene.events)).toContain('check that their clients still run');
});

it('a resumed run waits for a client that retries slowly', async () => {
  const scene = open();
  const { begin } = refusedClient(scene, wrongType(), 25_000);
  expect(await scene.useWith('run', { soak: 60 }, { meanwhile: { start: begin } })).toMatchObject({ code: 75 });
  for (const _ of [1, 2]) expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(stops(scene)).toBe(1);
});

it.each([
  ['--accept', { timeouts: {}, overrides: [], accepts: true }],
  ['the override', { timeouts: {}, overrides: ['refused-clients'] }],
] as const)(
  'a way remembers its consumers, and a refusal that %s has accepted, across its hops',
  async (_, changed) => {
    const scene = prepareWay(open(wayFrom('3.12.13-1')));
    const { begin } = refusedClient(scene);
    scene.world.consumers = [scene.world.queues[0]?.name ?? ''];
    const start = () => {
      begin();
      scene.world.consumers = [];
    };
    expect(await scene.use('run', { meanwhile: { start } })).toMatchObject({ code: 75 });
    expect(ended(scene)?.hint).toContain('rabbitctl rolling-upgrade resume --accept');
    expect(await scene.use('resume', { changed })).toMatchObject({ code: 0 });
    expect(versionsIn(scene)).toEqual(['4.3.0']);
    expect(warnings(scene)).toEqual([expect.stringContaining('error 406'), expect.stringContaining('(0 of 1)')]);
  },
);

it('an old refusal neither pauses nor delays a run', async () => {
  const scene = open();
  refusedClient(scene).begin();
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(statesOf(scene)).not.toContain('watch-clients');
});

it.each([true, false])('errors while a node is down pause only if they outlast its turn: %s', async (lasts) => {
  const scene = open();
  const { begin, end } = refusedClient(scene, nodeDown);
  const meanwhile = { stop: begin, ...(!lasts && { 'await-catchup': end }) };
  expect(await scene.use('run', { meanwhile })).toMatchObject({ code: lasts ? 75 : 0 });
});

it('waits only once for a consumer that stays away, and warns at the end', async () => {
  const scene = open();
  const name = scene.world.queues[0]?.name ?? '';
  scene.world.consumers = [name, name];
  const stop = () => {
    scene.world.consumers = [name];
  };
  expect(await scene.use('run', { meanwhile: { stop } })).toMatchObject({ code: 0 });
  expect(warnings(scene)).toEqual([expect.stringContaining(`consumers have not come back to ${name} (1 of 2)`)]);
  expect(statesOf(scene).filter((state) => state === 'watch-clients')).toHaveLength(1);
});

it('without logs, refusals are not checked', async () => {
  const scene = open();
  scene.world.loggedErrors = () => undefined;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(ended(scene)?.applicationWarnings).toMatchObject([{ unchecked: true }]);
});

it('resumes a run that has no notes, as an earlier rabbitctl left it', async () => {
  const scene = open();
  refusedClient(scene).begin();
  await scene.use('run', { killedIn: 'install' });
  rmSync(join(recordedRuns(scene.one.stateDirectory)[0]?.directory ?? '', 'applications.json'));
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});
