import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';

export type Progress = (done: number, total: number) => void;

/** Renews the state's time limit with each shard, and shows the count once a second. */
export function withShardProgress(
  engine: Engine,
  state: ClusterState,
  timeout: number,
  perform: (engine: Engine, progress: Progress) => Promise<void>,
): Promise<void> {
  const { clock } = engine;
  let shownAt = clock.now();
  return withTimeLimit(clock, timeout, (progressed) =>
    perform(engine, (done, total) => {
      if (done > 0) progressed();
      if (clock.now() - shownAt < 1000) return;
      shownAt = clock.now();
      engine.emit({ event: 'waiting', state, reason: `${done} of ${total} shards are done` });
    }),
  );
}
