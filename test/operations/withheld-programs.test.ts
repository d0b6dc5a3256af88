import { expect, it, onTestFinished, vi } from 'vitest';
import { runOptionsOf } from '../../src/runs/options/operation-flags.ts';
import { withoutPackages } from '../../src/runs/records/plan.ts';
import { type Programs, withholdPrograms, withPrograms } from '../../src/runs/records/withheld-programs.ts';
import { changedOptionsOf } from '../../src/runs/runner/changed-options.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';
import { prepareWay, versionsIn, wayFrom } from './upgrade-via/way-scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('./upgrade-via/way-scene.ts')).offeredVersions,
}));
vi.mock('../../src/runs/migration/procedure.ts', async () => ({
  migrateQueues: (await import('./upgrade-via/way-scene.ts')).simulatedMigration,
}));
vi.mock('../../src/runs/migration/run-plan.ts', async () => ({
  planRun: (await import('./upgrade-via/way-scene.ts')).simulatedMigration.plan,
}));

const hookAfter = { argv: ['notify', 'Very5ecret'], where: 'node' } as const;
const giving = (programs: Programs) => ({ changed: changedOptionsOf(programs, true) });
const storedIn = ({ world }: Scene) => JSON.stringify([...world.parameters]);

async function killed(scene = openScene({ options: { kind: 'restart', hookAfter } })): Promise<Scene> {
  onTestFinished(scene.end);
  expect(await scene.use('run', { killedIn: 'stop' })).toMatchObject({ killed: true });
  expect(storedIn(scene)).toContain('hook-after');
  expect(storedIn(scene)).not.toContain('Very5ecret');
  return scene;
}

it('a take-over needs the hook again, and keeps it for the next resume', async () => {
  const scene = await killed();
  expect((await scene.use('resume --take-over', giving({}), scene.other)).error).toMatchObject({
    exitCode: 64,
    hint: expect.stringContaining('rabbitctl rolling-restart resume --take-over --hook-after PROGRAM'),
  });
  await scene.use('resume --take-over', { killedIn: 'start', cannotAsk: true }, scene.other);
  expect(storedIn(scene)).not.toContain('Very5ecret');
  expect(await scene.use('resume', {}, scene.other), endedOf(scene)).toMatchObject({ code: 0 });
});

it('a take-over asks about another hook, and refuses one that the run never had', async () => {
  const scene = await killed();
  const answers = vi.fn(() => false);
  await scene.use('resume --take-over', { ...giving({ 'hook-after': ['other'] }), answers }, scene.other);
  expect(answers.mock.calls).toEqual([[expect.stringContaining('--hook-after, on the nodes: other')]]);
  const { error } = await scene.use('resume --take-over', giving({ 'hook-before': ['other'] }), scene.other);
  expect(error?.message).toContain('began without --hook-before');
});

it('an abort needs no hook', async () => {
  const scene = await killed();
  expect(await scene.use('abort --take-over', giving({}), scene.other)).toMatchObject({ code: 76 });
});

it('the parts of --via get the hook of the take-over', async () => {
  const way = wayFrom('3.12.13-1');
  const scene = await killed(prepareWay(openScene({ ...way, options: { ...way.options, hookAfter } })));
  expect(await scene.use('resume --take-over', {}, scene.other), endedOf(scene)).toMatchObject({ code: 0 });
  expect(versionsIn(scene)).toEqual(['4.3.0']);
});

it('withholds custom commands too, and the details that repeat them', () => {
  const given = { 'stop-command': ['a', 'Very5ecret'], 'start-command': ['b'], 'version-command': ['c'] };
  const nodes = [withoutPackages('rabbit@mq1', 'to-do')];
  const plan = { cluster: 'lab', members: [], nodes, options: runOptionsOf('restart', given) };
  const stored = withholdPrograms({ ...plan, details: ['--stop-command Very5ecret'] }, 'run');
  expect(JSON.stringify(stored)).not.toContain('Very5ecret');
  expect(withPrograms(stored, given)).toEqual(plan);
});
