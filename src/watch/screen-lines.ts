import wrapAnsi from 'wrap-ansi';
import { queueName } from '../checks/finding.ts';
import { displayWidth } from '../format/prose.ts';
import { clockTime } from '../format/time-text.ts';
import { visible } from '../format/visible.ts';
import { objectKey } from '../text/object-key.ts';
import { type Detail, recordedDetails } from './inspector.ts';
import { clipLine, type Line, segment, type Tone } from './layout.ts';
import { ageNote, mainList } from './main-list.ts';
import { type EventRecord, needsAttention } from './record.ts';
import {
  type KeyContext,
  mainLists,
  nextIn,
  type ScreenSection,
  type ScreenState,
  type Subject,
} from './screen-state.ts';
import { gapLines, gaugeLines, headLine, nodeLines, totalsLine } from './summary-lines.ts';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** Returns how far the keys can move on this screen, and the selected row. */
export function keyContext(state: ScreenState, size: Size): KeyContext {
  const { subjects } = mainList(state, size.columns);
  const room = bodyRows(state, size);
  const share = shareRows(state, room, subjects.length);
  const page = pageLines(state, size.columns);
  return {
    furthest: {
      nodes: Math.max(0, (state.record?.nodes.length ?? 0) - share.nodes),
      queues: Math.max(0, subjects.length - 1),
      events: Math.max(0, state.events.length - share.events),
    },
    furthestInPage: Math.max(0, (page?.length ?? 0) - room),
    page: Math.max(1, page === undefined ? share[state.view.focus] : room),
    selected: subjects[state.view.scroll.queues],
  };
}

/** Renders the screen as exactly `rows` lines of at most `columns` width. Depends only on state and size. */
export function screenLines(state: ScreenState, { columns, rows }: Size): readonly Line[] {
  const head = headLines(state, { columns, rows });
  const room = bodyRows(state, { columns, rows });
  const page = pageLines(state, columns);
  const hidden = Math.max(0, (page?.length ?? 0) - room);
  const body = page?.slice(Math.min(state.view.pageScroll, hidden)) ?? listLines(state, columns, room);
  return padLines([...head, ...body], rows - 1)
    .concat([footLine(state, columns, hidden > 0)])
    .slice(0, rows)
    .map((line) => clipLine(line, columns));
}

/** Rates and totals appear only if they leave room for the nodes and a few queues. */
function headLines(state: ScreenState, { columns, rows }: Size): readonly Line[] {
  const all = [headLine(state, columns), ...gaugeLines(state, columns), totalsLine(state, columns), ...gapLines(state)];
  const hasRoom = rows - all.length >= Math.min(state.record?.nodes.length ?? 0, 5) + 6;
  return hasRoom && !state.view.help && state.view.opened === undefined ? all : all.slice(0, 1);
}

const bodyRows = (state: ScreenState, size: Size): number => Math.max(0, size.rows - headLines(state, size).length - 1);

/** Like `allocateRows`, but a list that has no room gets the whole screen while the user works with it. */
function shareRows({ record, events, view }: ScreenState, room: number, mainRows: number): RowAllocation {
  // An empty list needs one row for its placeholder.
  const wanted = {
    nodes: record?.nodes.length ?? 0,
    queues: Math.max(1, mainRows),
    events: Math.max(1, events.length),
  };
  const share = allocateRows(room, wanted);
  const isInUse =
    view.focus !== 'queues' ||
    view.list !== 'queues' ||
    view.scroll.queues > 0 ||
    view.filter !== '' ||
    view.draft !== undefined;
  if (share[view.focus] > 0 || !isInUse) return share;
  return { nodes: 0, queues: 0, events: 0, blank: false, [view.focus]: Math.max(1, room - 1) };
}

/** Renders the nodes, the main list and the events in the available rows. */
function listLines(state: ScreenState, columns: number, room: number): readonly Line[] {
  const { record, history, view } = state;
  if (record === undefined) return [];
  const nodes = nodeLines(record, history, columns);
  const main = mainList(state, columns);
  const events = state.events.toReversed().map((event) => eventLine(event));
  const share = shareRows(state, room, main.rows.length);
  const part = (section: ScreenSection, title: Line, all: readonly Line[], placeholder: string): readonly Line[] => {
    const height = share[section];
    if (height < 1) return [];
    const at = view.scroll[section];
    // The main list shows the page that has the selected row.
    const from = Math.min(section === 'queues' ? at - (at % height) : at, Math.max(0, all.length - height));
    const shown = all.slice(from, from + height);
    const blank = share.blank && section !== 'events' ? [[]] : [];
    const lines = all.length === 0 ? [[segment(placeholder, 'faint')]] : shown;
    if (height >= room) return lines;
    // The last section takes the remaining rows; padding is added once, at the end.
    return [withHiddenCount(title, all.length - from - shown.length, from), ...lines, ...blank];
  };
  const isFocused = (section: ScreenSection) => view.focus === section;
  const mainRows = main.rows.map((row, at) =>
    isFocused('queues') && at === view.scroll.queues ? highlighted(row) : row,
  );
  return [
    ...part('nodes', nodes.title(isFocused('nodes')), nodes.rows, 'no nodes'),
    ...part('queues', main.title(isFocused('queues') && mainRows.length === 0), mainRows, main.placeholder),
    ...part('events', [segment('events', isFocused('events') ? 'chosen' : 'title')], events, 'no events yet'),
  ];
}

const highlighted = (row: Line): Line => row.map((cell, at) => (at === 0 ? { ...cell, tone: 'chosen' } : cell));

/** Appends the number of hidden rows to the title. */
function withHiddenCount(title: Line, below: number, above: number): Line {
  const words = [above > 0 ? `${above} above` : '', below > 0 ? `${below} below` : ''].filter(Boolean);
  return words.length === 0 ? title : [...title, segment(`  ${words.join(', ')}`, 'faint')];
}

const eventLine = (event: EventRecord): Line => [
  segment(`${clockTime(event.time)}  `, 'faint'),
  segment(event.message, needsAttention(event) ? 'bad' : 'plain'),
];

function footLine({ replay, view }: ScreenState, columns: number, pageScrolls: boolean): Line {
  if (view.draft !== undefined) {
    const typed = [...`/${view.draft}`];
    while (typed.length > 0 && displayWidth(typed.join('')) >= columns) typed.shift();
    return [segment(typed.join('')), segment(' ', 'chosen'), segment('  enter search  esc cancel', 'faint')];
  }
  if (view.help || view.opened !== undefined)
    return [segment(`esc back${pageScrolls ? '  ↑↓ scroll' : ''}  q quit`, 'faint')];
  if (view.filter !== '')
    return [segment(`/${view.filter}`, 'warn'), segment('  esc clear  enter details  q quit  ? help', 'faint')];
  const keys = `q quit  / filter  enter details  c ${nextIn(mainLists, view.list)}  ←→ sort  space pause  ? help`;
  const file = replay === undefined ? '' : `   ${replay.file}`;
  const offered = view.list === 'queues' ? keys : keys.replace('←→ sort  ', '');
  return [segment(columns < offered.length ? 'q quit  ? help' : `${offered}${file}`, 'faint')];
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
  const parts = room >= 10 ? 3 : room >= wanted.nodes + 3 ? 2 : 1;
  const blank = room >= 14;
  const rows = Math.max(0, room - parts - (blank ? parts - 1 : 0));
  // If necessary, a node takes the row of the title.
  if (parts === 1) return { nodes: Math.min(room, wanted.nodes), queues: 0, events: 0, blank };
  if (parts === 2) return { nodes: wanted.nodes, queues: rows - wanted.nodes, events: 0, blank };
  const minEventRows = Math.max(2, Math.floor(rows / 5));
  const nodes = Math.min(wanted.nodes, Math.max(3, Math.floor((rows * 2) / 5)), rows - minEventRows - 1);
  const queues = Math.min(wanted.queues, rows - nodes - minEventRows);
  const left = rows - nodes - queues;
  const events = Math.min(left, Math.max(minEventRows, wanted.events));
  const more = Math.min(wanted.nodes - nodes, left - events);
  return { nodes: nodes + more, queues, events, blank };
}

/** Renders the help or the details, folded to the width. Returns undefined while the screen shows the lists. */
function pageLines(state: ScreenState, width: number): readonly Line[] | undefined {
  const { help, opened } = state.view;
  if (help) return [...labelled(keyHelp, width), [], ...helpNotes.flatMap((note) => textLines(note, width, 'faint'))];
  return opened && detailLines(state, opened, width);
}

function detailLines(state: ScreenState, subject: Subject, width: number): readonly Line[] {
  const { detailed, record, replay } = state;
  const isQueue = subject.kind === 'queue';
  const name = isQueue ? queueName(subject.vhost, subject.name) : subject.name;
  const recorded = record?.queues?.longest.find((queue) => isQueue && objectKey(queue) === objectKey(subject));
  const replayNote = recorded ? 'a recording has only these details' : 'not among the recorded queues at this time';
  const note = replay !== undefined ? replayNote : detailed === undefined ? 'loading …' : detailed.problem;
  return [
    ...textLines(`${subject.kind} ${name}${detailed ? ageNote(detailed.time, state) : ''}`, width, 'chosen'),
    ...(note === undefined ? [] : textLines(note, width, detailed ? 'warn' : 'faint')),
    ...labelled(detailed?.details ?? (recorded ? recordedDetails(recorded) : []), width),
  ];
}

/** Renders two columns, or each text below its label on a narrow screen. */
function labelled(details: readonly Detail[], width: number): readonly Line[] {
  const margin = Math.max(0, ...details.map(([label]) => label.length)) + 2;
  return details.flatMap(([label, text]) => {
    if (!text) return [];
    if (width - margin < 20)
      return [
        ...textLines(label, width, 'title'),
        ...textLines(text, width - 2).map((line) => [segment('  '), ...line]),
      ];
    return textLines(text, width - margin).map((line, at) => [
      segment((at === 0 ? label : '').padEnd(margin), 'title'),
      ...line,
    ]);
  });
}

/** Clients choose some of these texts, so their length is limited. */
function textLines(text: string, width: number, tone?: Tone): readonly Line[] {
  const shown = visible(text.length > 2000 ? `${text.slice(0, 2000)}…` : text);
  const lines =
    displayWidth(shown) <= width ? [shown] : wrapAnsi(shown, Math.max(2, width), { hard: true }).split('\n');
  return lines.map((line) => [segment(line, tone)]);
}

const keyHelp: readonly Detail[] = [
  ['q, Ctrl-C', 'quit'],
  ['tab', 'select the next list: queues, nodes, events'],
  ['↑ ↓, PgUp PgDn, Home End', 'move in the selected list, or scroll this page'],
  ['c', 'switch between queues, connections and channels'],
  ['/', 'filter them by text; Enter searches the cluster'],
  ['Enter', 'show the details of the selected row'],
  ['Esc', 'close the details, or clear the filter'],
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
