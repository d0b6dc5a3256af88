import { joinNames } from '../../checks/finding.js';
import { readOtherSides } from '../../cluster/other-sides.js';
import type { ClusterState } from '../../cluster/runs/state-name.js';
import { CheckFailed } from '../../errors.js';
import { type Engine, runClusterState } from '../../runs/engine/engine.js';

/** Runs a state, and pauses before or after it if the end of a partition could undo it. */
export function runShardState(
  engine: Engine,
  state: ClusterState,
  perform: (timeout: number) => Promise<void>,
): Promise<void> {
  const check = async () => {
    const apart = await readOtherSides(engine.cluster, engine.signal);
    if (apart.length === 0) return;
    throw new CheckFailed(`${joinNames(apart)} may run apart, so the end of a partition could undo this run`, {
      hint: 'Resume when all members are together again.',
    });
  };
  return runClusterState(engine, state, async (timeout) => {
    await check();
    await perform(timeout);
    await check();
  });
}
