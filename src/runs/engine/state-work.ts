import { requestsAtOnce } from '../../async/side-by-side.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { type CliError, TimedOut, Unavailable } from '../../errors.ts';
import { changeEach } from './change-each.ts';
import { type Engine, runClusterState } from './engine.ts';
import { type Poll, type PollOptions, waitUntil } from './wait-until.ts';

interface Position {
  state: ClusterState;
  /** Seconds. */
  timeout: number;
  reportedAt: number;
}

/** Lets the steps of a run without turns wait and report within the current state and its time limit. */
export class StateWork {
  readonly engine: Engine;
  readonly position: Position;

  /** A run on two clusters has one of these for each, with one `position`. */
  constructor(engine: Engine, position: Position = { state: 'prepare', timeout: 60, reportedAt: 0 }) {
    this.engine = engine;
    this.position = position;
  }

  always(state: ClusterState, perform: () => Promise<void>): Promise<void> {
    return runClusterState(this.engine, state, (timeout) => {
      Object.assign(this.position, { state, timeout, reportedAt: 0 });
      return this.engine.stopwatch.waiting(perform);
    });
  }

  /** Polls within the time limit of the state, also while no node answers. Throws TimedOut. */
  wait(ask: Poll, options: Partial<PollOptions> = {}): Promise<void> {
    const { clock, signal } = this.engine;
    const helps = (error: CliError) => error instanceof Unavailable || error instanceof TimedOut;
    const report = (reason: string) => this.report(reason);
    return waitUntil(ask, { clock, signal, helps, report, timeout: this.position.timeout, every: 250, ...options });
  }

  /** Shows the progress, at most once a second. */
  report(reason: string): void {
    const now = this.engine.clock.now();
    if (now - this.position.reportedAt < 1000) return;
    this.position.reportedAt = now;
    this.engine.emit({ event: 'waiting', state: this.position.state, reason });
  }

  warn(message: string): void {
    this.engine.emit({ event: 'warning', message });
  }

  /** Changes a few objects at a time, as long as this process has the lock. No request is still open when it throws. */
  async each<T>(
    doing: string,
    items: readonly T[],
    change: (item: T) => Promise<unknown>,
    atOnce = requestsAtOnce,
  ): Promise<void> {
    await changeEach(this.engine, items, change, { doing, atOnce, report: (text) => this.report(text) });
  }
}
