import { expect } from 'vitest';
import { beside, serveBilling } from './billing.ts';
import { type MoveScene, range, there } from './scene.ts';

const backlog = 300;

/**
 * Kills a move at its first write, resumes it, kills it `step` writes later, and so on until it ends. With `abortAt`, it
 * aborts a move that was killed at that write, and kills the abort in the same way. `isShared` lets green serve another
 * application. Returns the number of kills.
 */
export async function killVhostMove(
  scene: MoveScene,
  step: number,
  abortAt?: number,
  isShared = false,
): Promise<number> {
  const { blue, green, killAtWrite } = scene;
  const queues = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth'];
  for (const queue of queues) await blue.fill(queue, backlog);
  await blue.ask('PUT', 'vhost-limits/V/max-connections', { value: 77 });
  const expectBilling = isShared ? await serveBilling(scene, 'first') : undefined;
  if (isShared) await green.ask('PUT', 'vhost-limits/V/max-connections', { value: 77 });
  const next = `-C blue move-vhost ${abortAt === undefined ? 'resume' : 'abort'} --yes`;
  // The second write stores the plan.
  let last = await killAtWrite(isShared ? beside : there, abortAt ?? 3);
  let kills = 0;
  for (; last.code === null; kills++) {
    const moved = await green
      .ask<{ name: string; messages?: number }[]>('GET', 'queues/V?disable_stats=true&enable_queue_totals=true')
      .catch(() => []);
    if (moved.some(({ name, messages }) => messages && name !== 'invoices' && (name !== 'first' || !isShared)))
      expect([await blue.serves(), await green.serves()], last.output).toContain(false);
    last = await killAtWrite(next, 3 + kills * step);
    // A kill can cut off the creation of the virtual host.
    const advised = /creation was interrupted[\s\S]*?you resume: rabbitctl (.*)/.exec(last.output)?.[1];
    if (advised === undefined) continue;
    await scene.type(advised);
    last = await killAtWrite(next, 3 + kills * step);
  }
  // The last kill may have hit the release of the lock.
  if (!/No move-vhost|no move-vhost/.test(last.output))
    expect(abortAt === undefined ? [0] : [0, 76], last.output).toContain(last.code);
  const [serving, closed] = (await green.serves()) ? [green, blue] : [blue, green];
  if (abortAt === undefined) expect(serving.name).toBe('green');
  expect(await closed.serves(), last.output).toBe(false);
  await expectBilling?.();
  for (const queue of queues)
    expect(
      [...new Set(await serving.numbers(queue))].toSorted((one, other) => one - other),
      last.output,
    ).toEqual(range(backlog));
  expect(await serving.ask('GET', 'vhost-limits/V')).toMatchObject([{ value: { 'max-connections': 77 } }]);
  expect(await blue.ask('GET', 'permissions/V/V')).toMatchObject({ read: '.*' });
  await scene.expectClean();
  return kills;
}
