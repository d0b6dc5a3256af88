import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import { demandOneSide } from '../../runs/steps/one-side.ts';

/** Runs a state, and pauses before or after it if the end of a partition could undo it. */
export function runShardState(
  engine: Engine,
  state: ClusterState,
  perform: (timeout: number) => Promise<void>,
): Promise<void> {
  return runClusterState(engine, state, async (timeout) => {
    await demandOneSide(engine);
    await perform(timeout);
    await demandOneSide(engine);
  });
}
