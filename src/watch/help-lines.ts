import { type Line, segment } from './segments.js';

const keyHelp: readonly (readonly [string, string])[] = [
  ['q, Ctrl-C', 'quit'],
  ['tab', 'select the next list: queues, nodes, events'],
  ['↑ ↓, PgUp PgDn, Home End', 'scroll the selected (highlighted) list'],
  ['← →, s', 'sort queues by total, ready or unacknowledged messages'],
  ['space', 'pause or resume the display'],
  ['Ctrl-L', 'redraw the screen'],
  ['?', 'show or hide this help'],
];

const helpNotes: readonly string[] = [
  'Rates come from the server: the mean of its latest samples, about 5 s.',
  'http: response time of the node for a small request; none: no response.',
  'A node is silent if its peers report it as running but it does not answer.',
];

/** The keys and what they do. */
export function helpLines(rows: number): readonly Line[] {
  const lines: readonly Line[] = [
    [],
    ...keyHelp.map(([key, action]): Line => [segment(key.padEnd(26), 'title'), segment(action)]),
    [],
    ...helpNotes.map((text): Line => [segment(text, 'faint')]),
  ];
  return lines.slice(0, Math.max(0, rows));
}
