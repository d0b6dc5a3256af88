// The time of a run, over all the processes that have worked on it.

import type { RunEvent, TotalTime } from './event.ts';
import type { RecordedRun } from './journal.ts';

/** One continuous part of a run, from a start or resume until it stopped. */
export interface RunSession {
  readonly started: string;
  /** Undefined if the process was killed or is still running. */
  readonly ended?: Extract<RunEvent, { event: 'ended' }>;
  readonly seconds: number;
}

/** `others` are searched for the run's parts. */
export const sessionsOf = (recorded: RecordedRun, others: readonly RecordedRun[] = []): readonly RunSession[] =>
  measured(recorded, others).map(({ waited: _, ...session }) => session);

/** Adds the `present` sitting to those in the journal. Returns undefined if it is the first. `now` is in ms. */
export function totalTime(
  earlier: RecordedRun,
  others: readonly RecordedRun[],
  present: { readonly seconds: number; readonly waited: number; readonly asleep?: number },
  now: number,
): TotalTime | undefined {
  const sessions = measured(earlier, others);
  const started = sessions[0]?.started;
  if (started === undefined) return undefined;
  const all = [...sessions.map((one) => ({ ...one, asleep: one.ended?.asleep })), present];
  const sum = (key: keyof typeof present) => all.reduce((total, one) => total + (one[key] ?? 0), 0);
  const paused = Math.max(0, (now - Date.parse(started)) / 1000 - sum('seconds'));
  return { started, seconds: sum('seconds') + paused, waited: sum('waited'), asleep: sum('asleep'), paused };
}

function measured({ run, events }: RecordedRun, others: readonly RecordedRun[]) {
  const ofParts = others.flatMap((other) => (other.plan.options.partOf?.run === run ? other.events : []));
  const sittings = split(events);
  return sittings.map((own, index): RunSession & { readonly waited: number } => {
    const [started = '', last] = [own[0]?.time, own.at(-1)];
    if (last?.event === 'ended') return { started, seconds: last.seconds, ended: last, waited: last.waited };
    // If the process was killed in a part, only that part's journal shows how long it worked.
    const next = sittings[index + 1]?.[0]?.time;
    const all = [...own, ...ofParts.filter(({ time }) => time > (last?.time ?? '') && (!next || time < next))];
    const seconds = (Date.parse(all.at(-1)?.time ?? started) - Date.parse(started)) / 1000;
    const waited = all.reduce((sum, event) => sum + (event.event === 'state-done' ? event.waited : 0), 0);
    return { started, seconds, waited: Math.min(seconds, waited) };
  });
}

/** A new sitting begins after an `ended` event or a killed process. */
function split(events: readonly RunEvent[]): readonly (readonly RunEvent[])[] {
  const found: RunEvent[][] = [];
  for (const event of events) {
    const last = found.at(-1);
    // Verdicts precede the `started` event that they belong to.
    const isRestart = event.event === 'started' && last?.some((one) => one.event === 'started');
    if (last === undefined || last.at(-1)?.event === 'ended' || isRestart) found.push([event]);
    else last.push(event);
  }
  return found;
}
