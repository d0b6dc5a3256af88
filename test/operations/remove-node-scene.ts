import { expect, onTestFinished } from 'vitest';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { openScene, type Scene } from './simulation/scene.ts';
import { type SimulatedNode, serves } from './simulation/world.ts';

export const [mq1, mq2, mq3, mq4] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4'] as const;

/** Four members. The fourth has replicas and is the leaving node. */
export function open(more: Partial<RunOptions> = {}, old = '4.0.5-1', size = 4): Scene {
  const scene = openScene({
    ...{ size, shape: { old, new: old, khepri: false } },
    options: { kind: 'remove-node', nodes: ['rabbit@mq4'], overrides: [], ...more },
  });
  const { queues, flags } = scene.world;
  flags.push({ name: 'maintenance_mode_status', state: 'enabled', stability: 'stable' });
  queues.length = 0;
  queues.push(
    { name: 'orders', type: 'quorum', members: [mq4, mq1, mq2], leader: mq4 },
    { name: 'pair', type: 'quorum', members: [mq4, mq3], leader: mq3 },
    { name: 'events', type: 'stream', members: [mq4, mq2, mq3], leader: mq4 },
    { name: 'plain', type: 'classic', members: [mq1], leader: mq1 },
  );
  onTestFinished(() => {
    scene.end();
    expect(scene.world.violations).toEqual([]);
  });
  return scene;
}

export const fourth = ({ world }: Scene): SimulatedNode => world.node(mq4);

export function expectGone(scene: Scene): void {
  expect([...scene.world.nonMembers]).toEqual([mq4]);
  expect(scene.world.queues.filter(({ members }) => members.includes(mq4))).toEqual([]);
  expect(scene.world.queues.map(({ name }) => name)).toContain('orders');
  expect(scene.world.members.every(serves)).toBe(true);
  expect(scene.world.parameters.size).toBe(0);
}
