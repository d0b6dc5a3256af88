import type { Properties, Term } from '../format/term.js';
import { without } from './answer.js';
import { fieldsOf, isList } from './terms.js';

/** Collects the events of a run into one report. A run that ended with an error has no last event: its outcome is `failed`. */
export function summariseRun(events: readonly Properties[]): Term {
  const all = (name: string) =>
    events.filter(({ event }) => event === name).map(without('version', 'time', 'run', 'event'));
  const { nodes: planned, ...started } = fieldsOf(all('started')[0]);
  const finished = new Set(all('node-done').map((event) => fieldsOf(event).node));
  const nodes = (isList(planned) ? planned : []).map((name) => [name, finished.has(name) ? 'done' : null]);
  return {
    ...{
      version: 1,
      run: events[0]?.run ?? null,
      started: events[0]?.time ?? null,
      ended: events.at(-1)?.time ?? null,
    },
    ...started,
    ...fieldsOf(all('ended').at(-1) ?? { outcome: 'failed', nodes: Object.fromEntries(nodes) }),
    ...{ verdicts: all('verdict'), steps: all('state-done'), packages: all('packages') },
    ...{ warnings: all('warning'), notes: all('note'), overrides: all('override') },
  };
}

/** Returns the events in one line of a run. A blocked `restore --data` prints its plan instead of events. */
export function eventsOf(line: Term): readonly Properties[] {
  const fields = fieldsOf(line);
  if (!isList(fields.verdicts)) return [fields];
  return [
    ...fields.verdicts.map((verdict) => ({ version: 1, event: 'verdict', ...fieldsOf(verdict) })),
    ending('blocked'),
  ];
}

/** The last event of a run that ended before its first event, with this exit code. */
export const earlyEnding = (code: number): Properties => ending(earlyOutcomes[code] ?? 'failed');

const earlyOutcomes: Readonly<Record<number, string>> = {
  0: 'nothing-to-do',
  2: 'nothing-to-do',
  75: 'paused',
  76: 'aborted',
};

const ending = (outcome: string): Properties => ({ version: 1, event: 'ended', outcome });
