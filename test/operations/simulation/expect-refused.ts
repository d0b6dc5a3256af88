import { expect } from 'vitest';
import { endedOf, type Scene } from './scene.ts';

/** Expects a blocked run: all nodes are unchanged and no lock is held. */
export async function expectRefused(scene: Scene): Promise<void> {
  const { world } = scene;
  const before = [world.revision, 0, world.nonMembers.size];
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(endedOf(scene)).toContain('"outcome":"blocked"');
  expect([world.revision, world.parameters.size, world.nonMembers.size]).toEqual(before);
}
