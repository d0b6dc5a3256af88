import type { Clock } from '../../clock.js';
import { type Paint, painter } from '../../format/colours.js';
import { counted } from '../../format/prose.js';
import { clockTime } from '../../format/time-text.js';
import type { RunEvent } from '../records/event.js';
import { Board } from './board.js';
import { boardLines } from './board-lines.js';
import { endedText, endedTextBelowNodes, eventLines, safeLines } from './event-text.js';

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
  /** The run is a part of another, which prints these commands. */
  readonly isPart?: boolean;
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
      if (event.event === 'ended') print(['', ...safeLines(endedText(event, { ...look, states: board.states }), look)]);
    },
    suspend: () => {},
    resume: () => {},
    close: () => {},
  };
}

/** Minimum time in ms between frames, and the maximum while a running timer is shown. */
const minFrameMs = 100;
const maxFrameMs = 1000;

/** A view of all nodes, redrawn in place. Messages worth keeping scroll above it. */
const liveRenderer = (screen: Screen, clock: Clock, look: DisplayStyle): Renderer => new LiveView(screen, clock, look);

/**
 * Between frames the cursor rests at the start of the empty line above the view. Erasing from there removes exactly the
 * view, even after a resize moves or rewraps the lines.
 */
class LiveView implements Renderer {
  readonly #board = new Board();
  readonly #paint: Paint;
  #above: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #drawnAt = Number.NEGATIVE_INFINITY;
  #state: 'shown' | 'suspended' | 'closed' = 'shown';

  constructor(
    readonly screen: Screen,
    readonly clock: Clock,
    readonly look: DisplayStyle,
  ) {
    this.#paint = painter(look.colour);
  }

  event(event: RunEvent): void {
    this.#board.follow(event);
    if (printsAboveView(event, this.#board))
      this.#above.push(...eventLines(event, this.#board, this.look, this.#paint));
    if (event.event === 'ended') this.close();
    else this.#soon(Math.max(0, this.#drawnAt + minFrameMs - this.clock.now()));
  }

  suspend(): void {
    if (this.#state !== 'shown') return;
    this.#leave(this.#height);
    this.#state = 'suspended';
  }

  resume(): void {
    if (this.#state !== 'suspended') return;
    this.#state = 'shown';
    this.#draw();
  }

  close(): void {
    if (this.#state === 'closed') return;
    const { ended } = this.#board;
    // The last frame is never redrawn, so it can show every node.
    this.#leave(Number.POSITIVE_INFINITY);
    this.#state = 'closed';
    if (ended === undefined) return;
    const facts = { ...this.look, states: this.#board.states };
    this.screen.write(['', ...safeLines(endedTextBelowNodes(ended, facts), this.look), ''].join('\r\n'));
  }

  #soon(wait: number): void {
    if (this.#state !== 'shown') return;
    clearTimeout(this.#timer);
    if (wait === 0) {
      this.#draw();
      return;
    }
    this.#timer = setTimeout(() => this.#draw(), wait);
    this.#timer.unref();
  }

  #draw(): void {
    this.#write(this.#height, cursorUp);
    this.#drawnAt = this.clock.now();
    this.#soon(maxFrameMs);
  }

  /** Draws once more, and leaves the cursor below. */
  #leave(rows: number): void {
    clearTimeout(this.#timer);
    this.#write(rows, () => '');
  }

  /** Uses a single write, so that no other output interleaves. */
  #write(rows: number, after: (height: number) => string): void {
    const frame = this.#frame(rows);
    this.screen.write(`${this.#scrolled()}${noWrap}${frame.join('')}${eraseBelow}${after(frame.length)}${wrap}`);
  }

  /** Messages may be wider than the window and wrap, so the old view must be erased first. */
  #scrolled(): string {
    const lines = this.#above;
    this.#above = [];
    return lines.length === 0 ? '\r' : `\r${eraseView}${lines.map((line) => `${line}\r\n`).join('')}`;
  }

  #frame(rows: number): readonly string[] {
    if (!this.#board.begun) return [];
    const { ended } = this.#board;
    const now = ended === undefined ? this.clock.now() : Date.parse(ended.time);
    const columns = (this.screen.columns() || 80) - 1;
    const lines = boardLines(this.#board, { now, columns, rows }, this.look, this.#paint);
    return ['', ...lines].map((line) => `${eraseRight}${line}\r\n`);
  }

  /** Lines available to the view, excluding the empty line above it and the cursor line below it. */
  get #height(): number {
    return Math.max(1, (this.screen.rows() || 24) - 2);
  }
}

/** True if the event is printed above the view. Transient information appears only in the view. */
function printsAboveView(event: RunEvent, { started }: Board): boolean {
  // Preflight verdicts were just shown in the plan.
  if (event.event === 'verdict' || event.event === 'override') return started !== undefined;
  if (event.event === 'packages') return event.when === 'after';
  return event.event === 'warning' || event.event === 'note';
}

const eraseRight = '\x1b[K';
const eraseBelow = '\x1b[J';
/**
 * Erases in two steps: tmux treats one erase from the top left corner as a screen clear and saves the screen to its
 * history.
 */
const eraseView = '\x1b[K\r\n\x1b[J\x1b[1A';
/** Disables wrapping, in case the window shrinks during a write. */
const noWrap = '\x1b[?7l';
const wrap = '\x1b[?7h';
const cursorUp = (lines: number): string => (lines === 0 ? '' : `\x1b[${lines}A`);
