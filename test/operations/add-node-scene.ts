import { expect, onTestFinished } from 'vitest';
import { openScene, type Scene } from './simulation/scene.ts';
import { type SimulatedNode, serves } from './simulation/world.ts';
import type { AnyOptions } from './specs.ts';

/** Three members and a standalone fourth node. */
export function open(more: Partial<AnyOptions> = {}, old = '4.0.5-1'): Scene {
  const scene = openScene({
    ...{ size: 4, shape: { old, new: old, khepri: false } },
    options: { kind: 'add-node', nodes: ['rabbit@mq4'], overrides: [], ...more },
  });
  scene.world.queues.length = 0;
  scene.world.queues.push({ name: 'q', type: 'quorum', members: three, leader: 'rabbit@mq1' });
  scene.world.nonMembers.add('rabbit@mq4');
  onTestFinished(() => {
    scene.end();
    expect(scene.world.violations).toEqual([]);
  });
  return scene;
}

export const three = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
export const fourth = ({ world }: Scene): SimulatedNode => world.node('rabbit@mq4');

export function expectJoined(scene: Scene): void {
  expect(scene.world.nonMembers.size).toBe(0);
  expect(scene.world.nodes.every(serves)).toBe(true);
  expect(scene.world.parameters.size).toBe(0);
}
