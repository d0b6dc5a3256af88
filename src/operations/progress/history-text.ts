import type { RunEvent } from '../event.js';
import type { RecordedRun } from '../journal.js';
import type { RunEndedEvent } from './ended-text.js';
import type { Json } from './plain-json.js';

/** `reason` is why a run is paused. `done` of `nodes` are at the target. `seconds` is the total of all sittings. */
export const historyColumns = [
  'run',
  'started',
  'kind',
  'cluster',
  'target',
  'outcome',
  'reason',
  'done',
  'nodes',
  'seconds',
] as const;

/** Returns one row per run, in input order. `unfinished` means killed or still running. */
export const historyRows = (runs: readonly RecordedRun[]): readonly (readonly Json[])[] => runs.map(row);

function row({ run, plan, events }: RecordedRun): readonly Json[] {
  const { kind, target } = plan.options;
  const last = splitSessions(events).at(-1)?.ended;
  const done = new Set(events.flatMap((event) => (event.event === 'node-done' ? [event.node] : [])));
  const seconds = splitSessions(events).reduce((sum, session) => sum + session.seconds, 0);
  return [
    ...[run, events[0]?.time ?? '', kind, plan.cluster, target ?? ''],
    ...[last?.outcome ?? 'unfinished', last?.reason ?? ''],
    ...[done.size, plan.nodes.length, Math.round(seconds)],
  ];
}

/** One continuous part of a run, from a start or resume until it stopped. */
export interface RunSession {
  readonly started: string;
  /** Undefined if the process was killed or is still running. */
  readonly ended?: RunEndedEvent;
  readonly seconds: number;
}

/** Splits a run's events into sittings. A new one begins after an `ended` event or a killed process. */
export function splitSessions(events: readonly RunEvent[]): readonly RunSession[] {
  const found: RunSession[] = [];
  let begun = false;
  for (const event of events) {
    const last: RunSession | undefined = found.at(-1);
    const fresh: boolean = last === undefined || last.ended !== undefined || (event.event === 'started' && begun);
    const now = fresh || last === undefined ? { started: event.time } : last;
    if (fresh) found.push({ ...now, seconds: 0 });
    // Verdicts precede the `started` event that they belong to.
    begun = event.event === 'started' || (begun && !fresh);
    const seconds = event.event === 'ended' ? event.seconds : (Date.parse(event.time) - Date.parse(now.started)) / 1000;
    found[found.length - 1] = { ...now, seconds, ...(event.event === 'ended' && { ended: event }) };
  }
  return found;
}
