import type { Clock } from '../async/clock.ts';
import { type Level, levels, outcome } from '../checks/finding.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { addressOfCluster } from '../cluster/load-balancer.ts';
import { CliError, FileError, Interrupted } from '../errors.ts';
import { clockTime } from '../format/time-text.ts';
import { visibleLines } from '../format/visible.ts';
import { localHost } from '../ssh/local.ts';
import { shellArgv } from '../system/platform.ts';
import { commandToType } from '../text/advice.ts';
import { recordLine, type WatchRecord } from '../watch/record.ts';
import { Recording } from '../watch/recording.ts';
import { Sampler } from '../watch/sampler.ts';
import { type HealthReport, healthReport } from './report.ts';
import { type HealthState, nextState, stateLines } from './state.ts';
import { checkNodes, type HealthOptions, skippedChecks } from './take-health.ts';

export interface MonitorOptions {
  readonly checks: HealthOptions;
  /** ms from the start of one check to the start of the next. */
  readonly every: number;
  /** ms until the last check starts. */
  readonly duration: number | undefined;
  readonly record: string | undefined;
  readonly onChange: string | undefined;
  readonly output: 'records' | 'lines' | 'changes';
  readonly colour: boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  write(text: string): void | Promise<void>;
  note(line: string): void;
}

/**
 * Runs `health --every` and resolves to the worst level. Throws Interrupted, FileError if the recording cannot be
 * opened, and the errors of the first check.
 */
export async function monitorHealth(cluster: Cluster, options: MonitorOptions): Promise<Level> {
  const { record, onChange, output, colour, signal, write, note } = options;
  const recording = record === undefined ? undefined : await Recording.open(record);
  const store = recording && storeDespiteErrors(recording, note);
  const command = onChange === undefined ? undefined : new ChangeCommand(onChange, { signal, note });
  let worst: Level = 'ok';
  let lastPrinted: string | undefined;
  try {
    for await (const state of states(cluster, options)) {
      const { health, time } = state.record;
      if (levels.indexOf(health.level) > levels.indexOf(worst)) worst = health.level;
      await store?.(state.record);
      command?.notify(state);
      if (output === 'changes' && !health.changed) continue;
      await write(output === 'records' ? recordLine(state.record) : stateLines(state, lastPrinted, colour));
      lastPrinted = time;
    }
  } finally {
    await command?.finished();
    await recording?.close();
  }
  if (signal.aborted) throw new Interrupted('interrupted');
  return worst;
}

async function* states(cluster: Cluster, options: MonitorOptions): AsyncGenerator<HealthState, void> {
  const { checks, every, duration = Number.POSITIVE_INFINITY, clock, signal } = options;
  const entry = addressOfCluster(cluster);
  const sampler = new Sampler(cluster, { interval: every, clock, signal, patience: 3000 });
  let due = clock.now();
  const end = due + duration;
  let state: HealthState | undefined;
  while (!signal.aborted) {
    const sample = await sampler.next();
    // The sampler remembers the members, so they are checked even if every configured node is down.
    const report = await checkNodes(cluster, sampler.nodes, entry, checks).catch((error: unknown) => {
      if (state === undefined || !(error instanceof CliError) || error instanceof Interrupted) throw error;
      return failedCheck(cluster, error, skippedChecks(checks));
    });
    if (signal.aborted) return;
    state = nextState(state, sample, report);
    yield state;
    const now = clock.now();
    if (due >= end || now >= end) return;
    // Missed checks are not repeated, and a clock that was set back does not stop the checks.
    due = Math.min(Math.max(due + every, now), now + every, end);
    await clock.sleep(due - now, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }
}

/** A login that stops working must raise an alert instead of ending the monitor. */
function failedCheck({ name }: Cluster, error: CliError, skipped: readonly string[]): HealthReport {
  const advice = error.hint ?? `Find the cause: ${commandToType('doctor')}`;
  return healthReport({
    cluster: name,
    nodes: [],
    first: undefined,
    skipped: skipped.filter((check) => check !== 'reach'),
    run: undefined,
    outcome: outcome([
      { check: 'reach', level: 'critical', problem: `cannot check the cluster: ${error.message}`, advice },
    ]),
  });
}

/** A full disk must not stop the alerts. Reports the start and the end of each gap in the recording. */
function storeDespiteErrors(recording: Recording, note: MonitorOptions['note']) {
  let lost = 0;
  return async (record: WatchRecord): Promise<void> => {
    try {
      await recording.add(record);
      if (lost > 0) note(`--record works again. Checks that were not recorded: ${lost}.`);
      lost = 0;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      if (lost++ === 0) note(`--record: ${error.message}. The checks continue, and each tries to record again.`);
    }
  };
}

interface ChangeCommandOptions {
  readonly signal: AbortSignal;
  /** Time limit of one call in ms. */
  readonly deadline?: number;
  note(line: string): void;
}

interface Call {
  readonly state: HealthState;
  readonly attempt: number;
}

const maxAttempts = 3;
const maxWaiting = 10;
/** Limits the summary in the environment, and the output that is kept of one call. */
const maxText = 4000;

/** Runs the command of --on-change: one call at a time, in the order of the changes, without delaying the checks. */
export class ChangeCommand {
  readonly #waiting: Call[] = [];
  #failed: Call | undefined;
  #working: Promise<void> | undefined;

  private readonly command: string;
  private readonly options: ChangeCommandOptions;

  constructor(command: string, options: ChangeCommandOptions) {
    this.command = command;
    this.options = options;
  }

  /** Takes every check. One without a change repeats the last call if that has failed. */
  notify(state: HealthState): void {
    const call = state.record.health.changed ? { state, attempt: 1 } : this.#failed;
    this.#failed = undefined;
    if (call === undefined) return;
    this.#waiting.push(call);
    const dropped = this.#waiting.length > maxWaiting ? this.#waiting.shift() : undefined;
    if (dropped !== undefined) this.options.note(`--on-change is too slow: skipped ${describe(dropped)}`);
    this.#working ??= this.#work();
  }

  /** Resolves when no call runs or waits. */
  async finished(): Promise<void> {
    await this.#working;
  }

  async #work(): Promise<void> {
    const { signal, note } = this.options;
    for (let call = this.#waiting.shift(); call !== undefined; call = this.#waiting.shift()) {
      const failure = await this.#run(call.state);
      if (signal.aborted) break;
      if (failure === undefined) continue;
      note(`--on-change failed for ${describe(call)} (attempt ${call.attempt} of ${maxAttempts}): ${failure}`);
      // An old alert must not arrive after a newer one.
      if (call.attempt < maxAttempts && this.#waiting.length === 0)
        this.#failed = { ...call, attempt: call.attempt + 1 };
    }
    this.#working = undefined;
  }

  /** Resolves to the reason if the call fails. */
  async #run({ record, previousLevel, summary }: HealthState): Promise<string | undefined> {
    const { signal, note, deadline = 60_000 } = this.options;
    let output = Buffer.alloc(0);
    try {
      const { code } = await localHost().run(shellArgv(this.command), {
        signal,
        deadline,
        input: recordLine(record),
        env: {
          RABBITCTL_HEALTH_CLUSTER: record.cluster,
          RABBITCTL_HEALTH_LEVEL: record.health.level,
          RABBITCTL_HEALTH_PREVIOUS: previousLevel ?? '',
          RABBITCTL_HEALTH_SUMMARY: summary.slice(0, maxText),
        },
        onOutput: (_, chunk) => {
          output = Buffer.concat([output, chunk]).subarray(-maxText);
        },
      });
      return code === 0 ? undefined : `exit code ${code}`;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    } finally {
      const text = output.toString().trimEnd();
      if (text !== '') note(visibleLines(text));
    }
  }
}

const describe = ({ state: { record } }: Call): string =>
  `the change to ${record.health.level} at ${clockTime(record.time)}`;
