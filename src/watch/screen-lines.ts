import { clockTime } from '../format/time-text.js';
import { clipLine, type Line, segment } from './layout.js';
import { nodeLines } from './node-lines.js';
import { queueLines } from './queue-lines.js';
import { type EventRecord, needsAttention } from './record.js';
import type { ScreenSection, ScreenState } from './screen-state.js';
import { gaugeLines, headLine, totalsLine } from './summary-lines.js';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** Returns the maximum scroll offset of each list. */
export function maxScrollOffsets(state: ScreenState, { columns, rows }: Size): Readonly<Record<ScreenSection, number>> {
  const { record, events } = state;
  if (record === undefined) return { nodes: 0, queues: 0, events: 0 };
  const wanted = { nodes: record.nodes.length, queues: record.queues?.longest.length ?? 0, events: events.length };
  const share = allocateRows(bodyRows(state, { columns, rows }), atLeastOne(wanted));
  const left = (section: ScreenSection) => Math.max(0, wanted[section] - share[section]);
  return { nodes: left('nodes'), queues: left('queues'), events: left('events') };
}

/** Renders the screen as exactly `rows` lines of at most `columns` width. Depends only on state and size. */
export function screenLines(state: ScreenState, { columns, rows }: Size): readonly Line[] {
  const head = headLines(state, { columns, rows });
  const foot = [footLine(state, columns)];
  const room = bodyRows(state, { columns, rows });
  const body = state.view.help ? helpLines(room) : listLines(state, columns, room);
  return padLines([...head, ...body], rows - foot.length)
    .concat(foot)
    .slice(0, rows)
    .map((line) => clipLine(line, columns));
}

const headLines = (state: ScreenState, { columns, rows }: Size): readonly Line[] => [
  headLine(state, columns),
  ...(rows < 10 ? [] : [...gaugeLines(state, columns), totalsLine(state, columns)]),
];

const bodyRows = (state: ScreenState, size: Size): number => Math.max(0, size.rows - headLines(state, size).length - 1);

/** An empty list needs one row for its placeholder. */
const atLeastOne = (wanted: Readonly<Record<ScreenSection, number>>): Readonly<Record<ScreenSection, number>> => ({
  ...{ nodes: wanted.nodes, queues: Math.max(1, wanted.queues), events: Math.max(1, wanted.events) },
});

/** Renders nodes, queues and events in the available rows. */
function listLines(state: ScreenState, columns: number, room: number): readonly Line[] {
  const { record, history, view } = state;
  if (record === undefined) return [];
  const nodes = nodeLines(record, history, columns);
  const queues = queueLines(record, history, columns);
  const events = state.events.toReversed().map((event) => eventLine(event));
  const wanted = { nodes: nodes.rows.length, queues: queues.rows.length, events: events.length };
  const share = allocateRows(room, atLeastOne(wanted));
  const part = (section: ScreenSection, title: Line, all: readonly Line[], placeholder: string): readonly Line[] => {
    const height = share[section];
    if (height < 1) return [];
    const from = Math.min(view.scroll[section], Math.max(0, all.length - height));
    const shown = all.slice(from, from + height);
    const blank = share.blank && section !== 'events' ? [[]] : [];
    const lines = all.length === 0 ? [[segment(placeholder, 'faint')]] : shown;
    // The last section takes the remaining rows; padding is added once, at the end.
    return [withHiddenCount(title, all.length - from - shown.length, from), ...lines, ...blank];
  };
  const isFocused = (section: ScreenSection) => view.focus === section;
  return [
    ...part('nodes', nodes.title(isFocused('nodes')), nodes.rows, 'no nodes'),
    ...part('queues', queues.title(isFocused('queues')), queues.rows, queuesPlaceholder(state)),
    ...part('events', [segment('events', isFocused('events') ? 'chosen' : 'title')], events, 'no events yet'),
  ];
}

function queuesPlaceholder({ record }: ScreenState): string {
  if (record?.queues === null) return record.answered_by === null ? '' : 'loading …';
  return 'all queues are empty';
}

/** Appends the number of hidden rows to the title. */
function withHiddenCount(title: Line, below: number, above: number): Line {
  const words = [above > 0 ? `${above} above` : '', below > 0 ? `${below} below` : ''].filter(Boolean);
  return words.length === 0 ? title : [...title, segment(`  ${words.join(', ')}`, 'faint')];
}

const eventLine = (event: EventRecord): Line => [
  segment(`${clockTime(event.time)}  `, 'faint'),
  segment(event.message, needsAttention(event) ? 'bad' : 'plain'),
];

function footLine({ replay }: ScreenState, columns: number): Line {
  const keys = `q quit   tab next list   ↑↓ page   ←→ sort queues   space pause   ? help`;
  const short = 'q quit  ? help';
  const file = replay === undefined ? '' : `   ${replay.file}`;
  return clipLine([segment(columns < keys.length ? short : `${keys}${file}`, 'faint')], columns);
}

const padLines = (lines: readonly Line[], rows: number): readonly Line[] =>
  lines.length >= rows ? lines.slice(0, Math.max(0, rows)) : [...lines, ...Array<Line>(rows - lines.length).fill([])];

/** Rows of each list below its title; 0 hides the list. `blank` puts an empty line between lists. */
export type RowAllocation = Readonly<Record<ScreenSection, number>> & { readonly blank: boolean };

/**
 * Divides the rows among the lists. Nodes come first, because they are usually few; many nodes get two fifths. Events
 * get a fifth, or the rows that queues do not need. A short screen drops events first, then queues.
 */
function allocateRows(room: number, wanted: Readonly<Record<ScreenSection, number>>): RowAllocation {
  const parts = room >= 10 ? 3 : room >= 6 ? 2 : 1;
  const blank = room >= 14;
  const rows = Math.max(0, room - parts - (blank ? parts - 1 : 0));
  if (parts === 1) return { nodes: Math.min(rows, wanted.nodes), queues: 0, events: 0, blank };
  const minEventRows = parts === 3 ? Math.max(2, Math.floor(rows / 5)) : 0;
  const nodes = Math.min(wanted.nodes, Math.max(3, Math.floor((rows * 2) / 5)), rows - minEventRows - 1);
  if (parts === 2) return { nodes, queues: rows - nodes, events: 0, blank };
  const queues = Math.min(wanted.queues, rows - nodes - minEventRows);
  const left = rows - nodes - queues;
  const events = Math.min(left, Math.max(minEventRows, wanted.events));
  const more = Math.min(wanted.nodes - nodes, left - events);
  return { nodes: nodes + more, queues, events, blank };
}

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
function helpLines(rows: number): readonly Line[] {
  const lines: readonly Line[] = [
    [],
    ...keyHelp.map(([key, action]): Line => [segment(key.padEnd(26), 'title'), segment(action)]),
    [],
    ...helpNotes.map((text): Line => [segment(text, 'faint')]),
  ];
  return lines.slice(0, Math.max(0, rows));
}
