import type { Paint } from '../../format/colours.js';
import type { RunEvent } from '../event.js';
import type { Board } from './board.js';
import { eventText } from './event-text.js';
import type { DisplayStyle } from './renderer.js';
import { clockTime } from './time-text.js';

/** Formats an event as log lines: `12:03:41 rabbit@mq2  drain: done in 4.2 s`. Output of other programs follows, indented. */
export function eventLines(event: RunEvent, board: Board, look: DisplayStyle, paint: Paint): readonly string[] {
  const node = 'node' in event && event.node !== undefined ? event.node : 'cluster';
  const { text, tone } = eventText(event, board.packagesOf(node));
  const start = `${clockTime(event.time)} ${look.visible(node).padEnd(board.nameWidth)}  `;
  const [first = '', ...more] = splitLines(text).map(look.visible);
  return [`${start}${paint(first, tone)}`, ...more.map((line) => `${' '.repeat(start.length)}${paint(line, tone)}`)];
}

/** Splits text into lines that are safe for a terminal. */
export const safeLines = (text: string, look: DisplayStyle): readonly string[] => splitLines(text).map(look.visible);

const splitLines = (text: string): readonly string[] => text.trimEnd().split(/\r?\n/);
