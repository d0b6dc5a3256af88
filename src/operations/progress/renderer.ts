import type { Clock } from '../../clock.js';
import { painter } from '../../format/colours.js';
import { counted } from '../../format/prose.js';
import { clockTime } from '../../format/time-text.js';
import type { RunEvent } from '../records/event.js';
import { Board } from './board.js';
import { endedText } from './ended-text.js';
import { eventLines, safeLines } from './event-text.js';
import { liveRenderer } from './live.js';

/** Displays the progress of a run to a user or a program. */
export interface Renderer {
  event(event: RunEvent): void;
  /** Call before prompting on the terminal. Events in the meantime are shown after `resume`. */
  suspend(): void;
  resume(): void;
  /** Leaves the last output on the screen. */
  close(): void;
}

/** The output target. Its size is read for each frame, because windows can be resized. */
export interface Screen {
  write(text: string): void;
  /** Receives progress lines for people while `write` receives JSON. */
  readonly progress?: (text: string) => void;
  readonly columns: () => number;
  readonly rows: () => number;
}

/** Text formatting for the screen. */
export interface DisplayStyle {
  readonly colour: boolean;
  /** Returns one line without terminal control characters: names and messages are untrusted. */
  visible(text: string): string;
  /** Truncates text to `columns`. */
  shorten(text: string, columns: number): string;
  /** The full command lines to resume, abort and inspect the run. */
  readonly commands: RunCommands;
}

export interface RunCommands {
  readonly resume: string;
  readonly abort: string;
  readonly status: string;
}

export type RendererKind = 'live' | 'lines' | 'ndjson';

/**
 * `live` is for a terminal, `lines` for a pipe, `ndjson` for a program. `ndjson` writes one JSON line per event and
 * nothing else.
 */
export function openRenderer(kind: RendererKind, screen: Screen, clock: Clock, look: DisplayStyle): Renderer {
  if (kind === 'live') return liveRenderer(screen, clock, look);
  if (kind === 'lines') return linesRenderer(screen, look);
  const progress = screen.progress && linesRenderer({ ...screen, write: screen.progress }, { ...look, colour: false });
  return {
    event(event) {
      screen.write(`${JSON.stringify(event)}\n`);
      progress?.event(event);
    },
    suspend: () => {},
    resume: () => {},
    close: () => {},
  };
}

/** Time in ms after which an unchanged reason is printed again. */
const repeatAfterMs = 30_000;

/** Prints one line per event, for a pipe or a log. */
function linesRenderer(screen: Screen, look: DisplayStyle): Renderer {
  const board = new Board();
  const paint = painter(look.colour);
  const passedChecks = new Set<string>();
  const waits = new Map<string, { readonly reason: string; readonly at: number }>();
  const print = (lines: readonly string[]) => screen.write(lines.map((line) => `${line}\n`).join(''));

  /** True if the same reason, ignoring numbers, was printed recently. */
  const repeats = (event: Extract<RunEvent, { event: 'waiting' }>): boolean => {
    const place = `${event.node ?? ''} ${event.state}`;
    const reason = event.reason.replace(/\b\d+(\.\d+)?\b/g, '0');
    const at = Date.parse(event.time);
    const before = waits.get(place);
    if (before?.reason === reason && at - before.at < repeatAfterMs) return true;
    waits.set(place, { reason, at });
    return false;
  };

  /** Prints all passed checks on one line. */
  const printPassedChecks = (time: string) => {
    if (passedChecks.size === 0) return;
    print([
      `${clockTime(time)} ${'cluster'.padEnd(board.nameWidth)}  ${counted(passedChecks.size, 'check')} passed: ${[...passedChecks].join(', ')}`,
    ]);
    passedChecks.clear();
  };

  return {
    event(event) {
      board.follow(event);
      // Verdicts of the final verification get their own lines.
      const early = board.started === undefined;
      if (event.event === 'verdict' && event.level === 'ok' && early) return void passedChecks.add(event.check);
      if (event.event !== 'verdict') printPassedChecks(event.time);
      if (event.event === 'waiting' && repeats(event)) return;
      print(eventLines(event, board, look, paint));
      if (event.event === 'state-done') waits.delete(`${event.node ?? ''} ${event.state}`);
      if (event.event === 'ended')
        print(['', ...safeLines(endedText(event, { commands: look.commands, states: board.states }), look)]);
    },
    suspend: () => {},
    resume: () => {},
    close: () => {},
  };
}
