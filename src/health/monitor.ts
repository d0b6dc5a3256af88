import { commandToType } from '../advice.js';
import { type Level, levels, outcome } from '../checks/finding.js';
import type { Clock } from '../clock.js';
import type { Cluster } from '../cluster/cluster.js';
import { CliError, FileError, Interrupted } from '../errors.js';
import { recordLine, type WatchRecord } from '../watch/record.js';
import { Recording } from '../watch/recording.js';
import { Sampler } from '../watch/sampler.js';
import { ChangeCommand } from './change-command.js';
import { type HealthReport, healthReport } from './report.js';
import { type HealthState, nextState, stateLines } from './state.js';
import { addressOfCluster, checkNodes, type HealthOptions } from './take-health.js';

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
      return failedCheck(cluster, error);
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
function failedCheck({ name }: Cluster, { message, hint }: CliError): HealthReport {
  const advice = hint ?? `Find the cause: ${commandToType('doctor')}`;
  return healthReport({
    ...{ cluster: name, nodes: [], first: undefined, skipped: [], run: undefined },
    outcome: outcome([{ check: 'reach', level: 'critical', message: `cannot check the cluster: ${message}`, advice }]),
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
