// Asks `proveEmpty` with the counts and the lock of a migration.

import type { Queue } from '../../api/queues.ts';
import { type Emptiness, proveEmpty } from '../../queues/prove-empty.ts';
import { awaitQuorumCounts } from './counts.ts';
import type { MigrationRun } from './migration-run.ts';

interface Proof {
  readonly vhost?: string;
  /**
   * What completes a 0 that a quorum queue has in the statistics: a `fetch`, which needs a connection, or a `wait` for
   * newer statistics. `proven` means that one of them has passed, and that nothing could reach the queue since.
   * A run that asks its queues for their counts needs neither, but it still makes the fetch.
   */
  readonly by: 'fetch' | 'wait' | 'proven';
  /** Runs once before the fetches. */
  readonly beforeFetch?: () => Promise<void>;
}

/** Answers for those of the named queues that exist. Waits for a queue that gives no count. */
export function askIfEmpty(
  run: MigrationRun,
  names: readonly string[],
  { vhost = run.record.vhost, by, beforeFetch }: Proof,
): Promise<ReadonlyMap<string, Emptiness>> {
  const count = async () => {
    // No deletion may rely on a list that an earlier step has read.
    run.lists.forget();
    const found = await run.countedQueues(names, vhost);
    const isLagging = by !== 'proven' && run.directCounts?.way === undefined;
    // A classic queue that has a count has answered itself.
    return names
      .flatMap<Queue>((name) => found.get(name) ?? [])
      .map((queue) => (queue.type === 'quorum' ? { ...queue, isLagging } : { state: 'live', ...queue }));
  };
  const fetch = async (quorum: readonly string[], fetchOne: (name: string) => Promise<void>) => {
    await beforeFetch?.();
    await run.each('checking that queues are empty', quorum, fetchOne);
  };
  const awaitStatistics = by === 'wait' ? () => awaitQuorumCounts(run) : undefined;
  return proveEmpty(run.api, { vhost, count, fetch: by === 'fetch' && fetch, awaitStatistics });
}

export const withMessages = (answers: ReadonlyMap<string, Emptiness>): readonly string[] =>
  [...answers].flatMap(([name, { is }]) => (is === 'not empty' ? name : []));
