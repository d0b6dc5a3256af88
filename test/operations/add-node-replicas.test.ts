import { describe, expect, it, vi } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import { addNode } from '../../src/operations/add-node/procedure.ts';
import type { Plan } from '../../src/runs/records/plan.ts';
import { open, three } from './add-node-scene.ts';
import { crash } from './simulation/machine.ts';
import { endedOf, type Scene } from './simulation/scene.ts';
import type { SimulatedQueue } from './simulation/world.ts';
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

it('names the member that is down, not the running member that should get replicas', async () => {
  const scene = open({ withReplicas: true });
  scene.world.nonMembers.clear();
  crash(scene.world, scene.world.node('rabbit@mq2'), false);
  await scene.sleep(120);
  const { code, printed } = await scene.use('run');
  expect(code).toBe(69);
  expect(printed).toContain('rabbit@mq2: is down');
  expect(printed).not.toContain('rabbit@mq4: is down');
});

it('advises to start a member that is down, and blames no other member', async () => {
  const scene = open();
  scene.world.nonMembers.clear();
  crash(scene.world, scene.world.node('rabbit@mq4'), false);
  await scene.sleep(120);
  const { code, printed } = await scene.use('run');
  expect(code).toBe(69);
  expect(printed).toContain('rabbit@mq4: is down');
  expect(printed).not.toContain('unlike the others');
});

describe('replicas', () => {
  const queues = (scene: Scene) =>
    Object.fromEntries(scene.world.queues.map(({ name, members }) => [name, members.length]));
  const withStream = (more: Partial<AnyOptions> = {}): Scene => {
    const scene = open(more);
    scene.world.queues.push({ name: 'log', type: 'stream', members: ['rabbit@mq1'], leader: 'rabbit@mq1' });
    return scene;
  };

  it('are added with --with-replicas, even if the node is already a member', async () => {
    const scene = withStream();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(queues(scene)).toEqual({ q: 3, log: 1 });
    const { hint, afterwards } = JSON.parse(endedOf(scene).replace(/^.*?: /, ''));
    expect(hint).toContain('  rabbitctl add-node --with-replicas rabbit@mq4\n');
    expect(hint).toContain('  rabbitctl grow rabbit@mq4 all\n');
    expect(hint).toContain('  rabbitctl add_replica log rabbit@mq4\n');
    expect(afterwards).toMatchObject({
      ...{ membersBefore: three, membersAfter: [...three, 'rabbit@mq4'], mayFail: 0 },
      noMajorityToSpare: { count: 1, names: ['log'] },
    });
    expect(await scene.useWith('run', { withReplicas: true })).toMatchObject({ code: 0 });
    expect(queues(scene)).toEqual({ q: 4, log: 2 });
    expect(endedOf(scene)).not.toContain('has no replica yet');
    expect(scene.world.story.filter((line) => line.endsWith('rabbit@mq4: reset'))).toHaveLength(1);
    await scene.useWith('run', { withReplicas: true });
    expect(endedOf(scene)).toContain('nothing-to-do');
  });

  it('are not assumed to exist if the queues cannot be listed', async () => {
    const scene = open();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    const cutShort = () => {
      throw new Unavailable('the list of queues was cut short');
    };
    scene.world.queues.unshift(
      Object.defineProperty({ ...scene.world.queues[0] } as SimulatedQueue, 'name', { get: cutShort }),
    );
    expect(await scene.useWith('run', { withReplicas: true })).toMatchObject({ code: 69 });
    scene.world.queues.shift();
  });

  it('are added on resume if the run asked for them', async () => {
    const scene = withStream({ withReplicas: true });
    await scene.use('run', { killedIn: 'grow' });
    expect(await scene.use('resume --take-over', {}, scene.other)).toMatchObject({ code: 0 });
    expect(queues(scene)).toEqual({ q: 4, log: 2 });
  });

  it('are offered at a prompt if any are missing', async () => {
    const asked: string[] = [];
    const answer = (yes: boolean) => async (question: string) => {
      asked.push(question);
      return yes;
    };
    const plan = {
      options: { kind: 'add-node' },
      nodes: [{ name: 'rabbit@mq4' }],
      replicasMissing: 2,
    } as unknown as Plan;
    expect((await addNode.choose?.(plan, answer(true)))?.options.withReplicas).toBe(true);
    expect(await addNode.choose?.(plan, answer(false))).toBe(plan);
    expect(asked).toHaveLength(2);
    await addNode.choose?.({ ...plan, replicasMissing: 0 }, answer(true));
    expect(asked).toHaveLength(2);
  });
});
