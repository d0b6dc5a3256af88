import { expect, onTestFinished } from 'vitest';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { openScene, type Scene } from './simulation/scene.ts';
import { serves } from './simulation/world.ts';

export const [mq1, mq2, mq3, mq4] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4'] as const;

/** Three members; a standalone fourth node replaces the third. */
export function open(more: Partial<RunOptions> = {}, old = '4.0.5-1'): Scene {
  const scene = openScene({
    ...{ size: 4, shape: { old, new: old, khepri: false } },
    options: { kind: 'replace-node', nodes: [mq3, mq4], overrides: [], ...more },
  });
  const { queues, flags, nonMembers } = scene.world;
  flags.push({ name: 'maintenance_mode_status', state: 'enabled', stability: 'stable' });
  queues.length = 0;
  queues.push(
    { name: 'orders', type: 'quorum', members: [mq3, mq1, mq2], leader: mq3 },
    { name: 'single', type: 'quorum', members: [mq3], leader: mq3 },
    { name: 'elsewhere', type: 'quorum', members: [mq1, mq2], leader: mq1 },
    { name: 'plain', type: 'classic', members: [mq1], leader: mq1 },
  );
  if (old !== '3.8.9-1') queues.push({ name: 'events', type: 'stream', members: [mq3, mq2], leader: mq2 });
  nonMembers.add(mq4);
  onTestFinished(() => {
    scene.end();
    expect(scene.world.violations).toEqual([]);
  });
  return scene;
}

export function expectReplaced(scene: Scene): void {
  expect([...scene.world.nonMembers]).toEqual([mq3]);
  expect(scene.world.queues.filter(({ members }) => members.includes(mq3))).toEqual([]);
  for (const { name, members } of scene.world.queues) {
    expect({ name, on: members.includes(mq4) }).toEqual({ name, on: !['elsewhere', 'plain'].includes(name) });
  }
  expect(scene.world.members.every(serves)).toBe(true);
  expect(scene.world.parameters.size).toBe(0);
}
