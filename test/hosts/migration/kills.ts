import { expect } from 'vitest';
import type { QueueStatus } from '../../../src/runs/progress/status-text.ts';
import { until } from '../../lab/until.ts';
import { runsTier } from '../../runner/tiers.ts';
import type { Scene } from './scene.ts';

/** The queue whose messages no client touches. */
export const backlog = 'größe 注文 / 1';

/**
 * Kills a run at each new point and resumes it on the other machine, until it finishes. Returns the points. In the
 * sweeps, it kills after every distinct write that `writes` matches, and checks each time that `status` accounts for the backlog.
 */
export async function killEverywhere(
  scene: Scene,
  argv: readonly string[],
  messages: number,
  writes = /./,
): Promise<readonly string[]> {
  const points = new Set<string>();
  for (let attempt = 0; ; attempt++) {
    const known = points.size;
    const afterWrite = (write: string) => {
      const point = pointOf(write, writes);
      return points.size === known && point !== undefined && points.add(point).size > known;
    };
    const { code, output } = await scene.migrate(attempt === 0 ? argv : ['resume', '--take-over'], {
      afterWrite,
      elsewhere: attempt % 2 === 1,
    });
    expect([0, 137], `after ${[...points].at(-1)}\n${output}`).toContain(code);
    if (code === 0) return [...points];
    if (runsTier('all'))
      await until('status to name all messages', async () => (await messagesByStatus(scene, backlog)) >= messages);
  }
}

function pointOf(write: string, writes: RegExp): string | undefined {
  if (/rabbitctl_(lock|plan)/.test(write)) return write.match(/"state":"([\w-]+)"/)?.[1]?.replace(/^/, 'start of ');
  const done = write.match(/"done\\":\[[^\]]*?([\w-]+)\\"\]/)?.[1];
  if (done !== undefined) return `end of ${done}`;
  if (/^DELETE .*rabbitctl_migration/.test(write)) return 'end of clean-up';
  const isDistinct = runsTier('all') && writes.test(write) && !/\/connections\/|-placeholder/.test(write);
  return isDistinct ? write.replace(/ \{.*/s, '').replaceAll(/[\da-f]{16}/g, '') : undefined;
}

export async function messagesByStatus(scene: Scene, name: string): Promise<number> {
  const { queues } = JSON.parse((await scene.migrate(['status', '-o', 'json'])).stdout) as { queues: QueueStatus[] };
  return queues.filter(({ queue }) => queue === name).reduce((sum, { messages }) => sum + (messages ?? 0), 0);
}
