import { runTitle } from '../../cluster/stored-runs/run-kind.ts';
import type { Paint } from '../../format/colours.ts';
import { shortenApart } from '../../format/shorten-apart.ts';
import { stopwatch } from '../../format/time-text.ts';
import type { RunOutcome } from '../records/event.ts';
import type { Activity, Board, NodeRow } from './board.ts';
import type { Tone } from './event-text.ts';
import type { DisplayStyle } from './renderer.ts';
import { stateDescriptions } from './words.ts';

export interface Frame {
  /** ms since 1970. */
  readonly now: number;
  readonly columns: number;
  /** Maximum number of lines. If not all nodes fit, the view shows the active node, its neighbours and a count of the rest. */
  readonly rows: number;
  /** Nodes that get no line. */
  readonly omitted: readonly string[];
}

/** Renders a title, the cluster-wide activity and one line per node. No line is wider than the frame. */
export function boardLines(board: Board, frame: Frame, look: DisplayStyle, paint: Paint): readonly string[] {
  // A name may take half the window.
  const nameWidth = Math.min(board.nameWidth, Math.max(7, Math.floor(frame.columns / 2)));
  const ended = board.ended?.outcome;
  const clusterLines =
    board.whole === undefined ? [] : [activeLine('cluster', board.whole, ended !== undefined, frame.now)];
  const room = Math.max(1, frame.rows - 1 - clusterLines.length);
  const shortened = shortenApart(
    board.rows.map(({ name }) => name),
    nameWidth,
  );
  const rows = board.rows.flatMap((row) =>
    frame.omitted.includes(row.name) ? [] : { ...row, name: shortened(row.name) },
  );
  const lines = [...clusterLines, ...windowOf(rows, room, ended, frame.now)];
  const title = look.shorten(look.visible(titleOf(board, frame.now)), frame.columns);
  const all = [title, ...lines.map((line) => renderLine(line, nameWidth, frame.columns, look, paint))];
  return all.slice(-Math.max(1, frame.rows));
}

interface Line {
  readonly mark: string;
  readonly name: string;
  readonly state: string;
  readonly time: string;
  readonly words: string;
  readonly tone: Tone;
}

/** `abort` emits no `started` event. */
function titleOf({ started, rows, run }: Board, now: number): string {
  if (started === undefined) return `aborting run ${run}`;
  const done = rows.filter(({ status }) => status === 'done').length;
  const time = stopwatch(now - Date.parse(started.time));
  const count = rows.length > 0 ? [`${done} of ${rows.length} done`] : [];
  return [runTitle(started), ...count, time, `run ${run}`].join(' · ');
}

function rowLine(row: NodeRow, ended: RunOutcome | undefined, now: number): Line {
  const { name, status, activity } = row;
  if (status === 'done') {
    const time = row.seconds === undefined || row.already ? '' : stopwatch(row.seconds * 1000);
    return { mark: '✓', name, state: 'done', time, words: row.already ? 'already done' : '', tone: 'good' };
  }
  if (activity !== undefined && status !== 'to-do') return activeLine(name, activity, ended !== undefined, now);
  if (status === 'stopped') return { mark: '✗', name, state: 'half-way', time: '', words: '', tone: 'bad' };
  const state =
    ended === undefined ? 'pending' : ended === 'aborted' || activity !== undefined ? 'as before' : 'untouched';
  return { mark: '·', name, state, time: '', words: '', tone: 'faint' };
}

const activeLine = (name: string, { state, since, reason }: Activity, ended: boolean, now: number): Line => ({
  mark: ended ? '✗' : '▸',
  name,
  state,
  time: stopwatch(now - since),
  words: reason ?? stateDescriptions[state],
  tone: ended ? 'bad' : 'active',
});

/** Returns the rows that fit around the active one, with counts of those omitted above and below. */
function windowOf(rows: readonly NodeRow[], room: number, ended: RunOutcome | undefined, now: number): readonly Line[] {
  const line = (row: NodeRow) => rowLine(row, ended, now);
  if (rows.length <= room) return rows.map(line);
  const at = focusIndex(rows);
  if (room < 3) return rows.slice(at, at + 1).map(line);
  // Past rows get only a third of the window: upcoming rows matter more.
  const wanted = Math.max(0, at - Math.floor((room - 2) / 3));
  const first = wanted <= 1 ? 0 : Math.min(wanted, rows.length - (room - 1));
  const shown = first === 0 || first === rows.length - (room - 1) ? room - 1 : room - 2;
  const above = rows.slice(0, first);
  const below = rows.slice(first + shown);
  return [
    ...(above.length > 0 ? [countLine(above)] : []),
    ...rows.slice(first, first + shown).map(line),
    ...(below.length > 0 ? [countLine(below)] : []),
  ];
}

/** Returns the index of the active row; between turns the next row, and at the end the last one. */
function focusIndex(rows: readonly NodeRow[]): number {
  const busy = rows.findIndex(({ status }) => status === 'active' || status === 'stopped');
  if (busy !== -1) return busy;
  const next = rows.findIndex(({ status }) => status === 'to-do');
  return next === -1 ? rows.length - 1 : next;
}

function countLine(rows: readonly NodeRow[]): Line {
  const count = (status: NodeRow['status']) => rows.filter((row) => row.status === status).length;
  const texts = [
    [count('done'), 'done'],
    [count('active') + count('stopped'), 'half-way'],
    [count('to-do'), 'pending'],
  ] as const;
  const name = texts
    .filter(([number]) => number > 0)
    .map(([number, word]) => `${number} ${word}`)
    .join(', ');
  return { mark: '…', name, state: '', time: '', words: '', tone: 'faint' };
}

const stateWidth = 13;
const timeWidth = 7;

function renderLine(line: Line, nameWidth: number, columns: number, look: DisplayStyle, paint: Paint): string {
  const label = look.shorten(look.visible(line.name), line.state === '' ? columns : nameWidth);
  const cells = [
    label.padEnd(nameWidth),
    line.state.padEnd(stateWidth),
    line.time.padStart(timeWidth),
    look.visible(line.words),
  ];
  const text = look.shorten(cells.join('  ').trimEnd(), columns - 4);
  const paintsWholeLine = line.tone === 'faint' || line.tone === 'bad';
  return `  ${paint(line.mark, line.tone)} ${paintsWholeLine ? paint(text, line.tone) : text}`;
}
