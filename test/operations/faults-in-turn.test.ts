import { afterEach, expect, it, vi } from 'vitest';
import { lockParameter } from '../../src/cluster/stored-runs/lock-record.ts';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { crash, powerOff, powerOn } from './simulation/machine.ts';
import { endedOf, openScene, type Scene, type SceneOptions, series } from './simulation/scene.ts';
import type { SimulatedNode } from './simulation/world.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
const open = (options: SceneOptions = {}): Scene => {
  current = openScene(options);
  return current;
};
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

/** The node that has its turn first, and the others. */
const nodesOf = ({ world }: Scene) => {
  const [first, second, third] = ['rabbit@mq3', 'rabbit@mq1', 'rabbit@mq2'].map((name) => world.node(name));
  if (first === undefined || second === undefined || third === undefined) throw new Error('three nodes');
  return { first, second, third };
};

const once = (work: () => void) => {
  let done = false;
  return () => {
    if (!done) work();
    done = true;
  };
};
const wasStopped = (scene: Scene) => scene.world.story.some((line) => /mq3 (is stopped|job .*-stop)/.test(line));
const after = (scene: Scene, seconds: number, work: () => void) => scene.world.timeline.after(seconds * 1000, work);

/** Runs the operation and injects the fault when the first node enters the state. */
const runWhile = (scene: Scene, state: StateName, work: () => void) =>
  scene.use('run', { meanwhile: { [state]: once(work) } });

it('if a node dies before the drain, the run keeps the other node in service', async () => {
  const scene = open();
  const { first, second } = nodesOf(scene);
  expect(await runWhile(scene, 'drain', () => crash(scene.world, second, false))).toMatchObject({ code: 75 });
  expect(first).toMatchObject({ drained: false, service: 'active' });
  expect(endedOf(scene)).toContain('Current state: the node is in service');
});

it('if a node dies before the stop, the run revives the drained node', async () => {
  const scene = open();
  const { first, second } = nodesOf(scene);
  expect(await runWhile(scene, 'stop', () => crash(scene.world, second, false))).toMatchObject({ code: 75 });
  expect(first).toMatchObject({ drained: false, service: 'active' });
  expect(wasStopped(scene)).toBe(false);
  expect(endedOf(scene)).toContain('the node was drained and is back in service');
  expect(endedOf(scene)).toContain('"rabbit@mq3":"to-do"');
});

it('does not start a delayed stop if another node has died meanwhile', async () => {
  const scene = open();
  const { first, second } = nodesOf(scene);
  const cut = () => {
    first.sshCut = true;
    after(scene, 60, () => crash(scene.world, second, false));
    after(scene, 90, () => {
      first.sshCut = false;
    });
  };
  expect(await runWhile(scene, 'stop', cut)).toMatchObject({ code: 75 });
  expect(wasStopped(scene)).toBe(false);
  expect(first).toMatchObject({ drained: false, service: 'active' });
});

const reboot = (scene: Scene, node: SimulatedNode) => () => {
  powerOff(scene.world, node);
  after(scene, 20, () => powerOn(scene.world, node));
};

it.each(['install', 'backup'] as const)(
  'a machine that reboots in %s starts its broker: it is drained and stopped again',
  async (state) => {
    const scene = open({ shape: series });
    const { first } = nodesOf(scene);
    expect(await runWhile(scene, state, reboot(scene, first))).toMatchObject({ code: 75 });
    await scene.sleep(100);
    expect(first.broker?.package).toBe(series.old);
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
  },
);

it('a machine that reboots before it is started comes up with the new version by itself', async () => {
  const scene = open();
  const { first } = nodesOf(scene);
  await scene.use('run', { killedIn: 'start' });
  reboot(scene, first)();
  await scene.sleep(100);
  expect(first.broker).toMatchObject({ package: '4.0.9-1', run: undefined });
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  const again = scene.world.story.filter((line) => /mq3 job .*-(stop|install)/.test(line));
  expect(again).toHaveLength(2);
});

it('an installation survives a lost connection and is found again', async () => {
  const scene = open();
  const { first } = nodesOf(scene);
  const cut = () =>
    after(scene, 1, () => {
      first.sshCut = true;
      after(scene, 120, () => {
        first.sshCut = false;
      });
    });
  expect(await runWhile(scene, 'install', cut)).toMatchObject({ code: 0 });
  expect(scene.world.story.filter((line) => /mq3 job .*-install/.test(line))).toHaveLength(1);
});

it.each(['gate', 'await-catchup'] as const)('waits for an alarm in %s to clear', async (state) => {
  const scene = open();
  const alarm = () => {
    scene.world.alarms.add('memory rabbit@mq1');
    after(scene, 60, () => scene.world.alarms.clear());
  };
  expect(await runWhile(scene, state, alarm)).toMatchObject({ code: 0 });
});

it('ends a turn only when new replicas have finished their initial sync', async () => {
  const scene = open();
  // Without queues, no other check notices the node's replicas.
  scene.world.queues.length = 0;
  const sync = () => {
    for (const node of scene.world.nodes) node.caughtUpAt = scene.world.timeline.now() + 300_000;
  };
  expect(await runWhile(scene, 'await-catchup', sync)).toMatchObject({ code: 0 });
  const waiting = { event: 'waiting', state: 'await-catchup', reason: 'new replicas are still synchronising' };
  expect(scene.events).toContainEqual(expect.objectContaining(waiting));
  const done = scene.events.find((event) => event.event === 'state-done' && event.state === 'await-catchup');
  expect(done?.event === 'state-done' && done.seconds).toBeGreaterThanOrEqual(300);
});

it('waits before the drain for replicas that fall behind while leaders move', async () => {
  const scene = open();
  const { second, third } = nodesOf(scene);
  scene.world.queues.push({
    ...{ name: 'q', type: 'quorum', leader: 'rabbit@mq1' },
    members: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'],
  });
  const behind = () => {
    second.caughtUpAt = scene.world.timeline.now() + 60_000;
    third.caughtUpAt = 0;
  };
  expect(await runWhile(scene, 'move-leaders', behind)).toMatchObject({ code: 0 });
  const drained = scene.world.story.find((line) => line.includes('rabbit@mq3 is drained'));
  expect(Date.parse(`2026-${drained?.slice(0, 18)}Z`)).toBeGreaterThan(Date.UTC(2026, 10, 25, 12, 1));
});

it('waits for a node that another user has drained', async () => {
  const scene = open();
  const { second } = nodesOf(scene);
  const byHand = () => {
    second.drained = true;
    scene.world.changed();
    after(scene, 30, () => {
      second.drained = false;
      scene.world.changed();
    });
  };
  expect(await runWhile(scene, 'gate', byHand)).toMatchObject({ code: 0 });
});

it.each(['await-quorum', 'drain', 'verify-drain', 'stop', 'install', 'await-boot'] as const)(
  'a process that was taken over in %s does nothing more, not even a revive',
  async (state) => {
    const scene = open();
    let before = '';
    const { first } = nodesOf(scene);
    const shown = () => JSON.stringify([first.drained, first.service, first.disk.version, [...first.jobs.keys()]]);
    const taken = () => {
      const lock = scene.world.parameters.get(lockParameter) as { owner: object };
      scene.world.parameters.set(lockParameter, { ...lock, owner: { user: 'eve', host: 'elsewhere', pid: 1 } });
      before = shown();
    };
    expect(await runWhile(scene, state, taken)).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain('"reason":"lock"');
    expect(shown()).toBe(before);
    expect(scene.world.parameters.get(lockParameter)).toMatchObject({ owner: { user: 'eve' } });
  },
);

it('ignores the drain status from peers that do not see the node', async () => {
  const scene = open();
  const { first, second } = nodesOf(scene);
  const apart = () => {
    second.apart = true;
    scene.world.changed();
  };
  expect(await runWhile(scene, 'verify-drain', apart)).toMatchObject({ code: 75 });
  expect(first).toMatchObject({ drained: false, service: 'active' });
});

it('a node that its peers still count as drained after its start is revived', async () => {
  const scene = open();
  const { first } = nodesOf(scene);
  const ending = await runWhile(scene, 'await-rejoin', () => {
    first.staleDrainMark = true;
    scene.world.changed();
  });
  expect(ending).toMatchObject({ code: 0 });
  expect(first).toMatchObject({ staleDrainMark: false, service: 'active' });
});

it('does not wait for an unrelated queue that always has too few replicas', async () => {
  const scene = open({ options: { nodes: ['rabbit@mq3'] } });
  scene.world.queues.push({
    ...{ name: 'two', type: 'quorum', leader: 'rabbit@mq1' },
    members: ['rabbit@mq1', 'rabbit@mq2'],
  });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
});

it('does not report a queue that expires during the run', async () => {
  const scene = open();
  scene.world.queues.push({
    ...{ name: 'mqtt-subscription-x', type: 'classic', leader: 'rabbit@mq1', members: ['rabbit@mq1'] },
    arguments: { 'x-expires': 60_000 },
  });
  expect(await runWhile(scene, 'await-catchup', () => scene.world.queues.pop())).toMatchObject({ code: 0 });
});

it('reports a queue that is lost during the run', async () => {
  const scene = open();
  scene.world.queues.push({ name: 'orders', type: 'classic', leader: 'rabbit@mq1', members: ['rabbit@mq1'] });
  expect(await runWhile(scene, 'await-catchup', () => scene.world.queues.pop())).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('queues that existed before are missing: orders');
});
