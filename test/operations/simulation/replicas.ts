import type { SimulatedQueue, World } from './world.ts';

/** Members whose replica counts: they run, are not drained, and have caught up. */
export function replicasOf(world: World, queue: SimulatedQueue): readonly string[] {
  const now = world.timeline.now();
  return queue.members.filter((name) => {
    const node = world.node(name);
    return node.outSince === undefined && node.caughtUpAt <= now;
  });
}

/** The smallest majority of `count` members. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;
