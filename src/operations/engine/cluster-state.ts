import { type ClusterState, defaultTimeouts } from '../../cluster/runs/state-name.js';
import { CliError, Interrupted, Locked } from '../../errors.js';
import type { Engine } from './engine.js';
import { Paused } from './paused.js';

/**
 * Runs a cluster-wide state: announces it in the lock (if still held), performs it and reports it. Wraps failures in
 * Paused; rethrows Locked and Interrupted.
 */
export async function runClusterState(
  engine: Engine,
  state: ClusterState,
  perform: (timeout: number) => Promise<void>,
  isLocked = true,
): Promise<void> {
  const { clock, stopwatch } = engine;
  const [startedAt, waited] = [clock.now(), stopwatch.waited];
  engine.signal.throwIfAborted();
  engine.emit({ event: 'state', state });
  try {
    const lockProblem = isLocked ? await engine.lock.announce(undefined, state) : undefined;
    if (lockProblem !== undefined) {
      engine.emit({ event: 'warning', message: `the cluster lock could not be updated: ${lockProblem}` });
    }
    await perform(engine.plan.options.timeouts[state] ?? defaultTimeouts[state]);
    const [seconds, awaited] = [(clock.now() - startedAt) / 1000, stopwatch.waited - waited];
    engine.emit({ event: 'state-done', state, seconds, waited: awaited });
  } catch (error) {
    if (error instanceof Interrupted) throw error;
    if (engine.signal.aborted) throw new Interrupted(`interrupted in ${state}`, { cause: error });
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Paused) throw error;
    throw new Paused(state, error.message, {
      ...(error.node !== undefined && { node: error.node }),
      ...(error.hint !== undefined && { hint: error.hint }),
      cause: error,
    });
  }
}
