import type { Clock } from '../../async/clock.ts';
import { type Paint, painter } from '../../format/colours.ts';
import { folded } from '../../format/prose.ts';
import type { RunEvent } from '../records/event.ts';
import { Board } from './board.ts';
import { boardLines } from './board-lines.ts';
import { BriefMessages } from './brief-messages.ts';
import { endedTextBelowNodes, isPauseOfPart, safeLines } from './event-text.ts';
import type { DisplayStyle, Renderer, Screen } from './renderer.ts';

/** Minimum time in ms between frames, and the maximum while a running timer is shown. */
const minFrameMs = 100;
const maxFrameMs = 1000;

/**
 * A view of all nodes, redrawn in place. Messages worth keeping scroll above it.
 *
 * Between frames the cursor rests at the start of the empty line above the view. Erasing from there removes exactly the
 * view, even after a resize moves or rewraps the lines.
 */
export class LiveView implements Renderer {
  readonly #board = new Board();
  readonly #paint: Paint;
  readonly #above: BriefMessages;
  /** The finished nodes whose lines stayed on the screen above a prompt. */
  #omitted: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #drawnAt = Number.NEGATIVE_INFINITY;
  #state: 'shown' | 'suspended' | 'closed' = 'shown';

  readonly screen: Screen;
  readonly clock: Clock;
  readonly look: DisplayStyle;

  constructor(screen: Screen, clock: Clock, look: DisplayStyle) {
    this.screen = screen;
    this.clock = clock;
    this.look = look;
    this.#paint = painter(look.colour);
    this.#above = new BriefMessages(this.#board, look, screen.warnings);
  }

  event(event: RunEvent): void {
    this.#board.follow(event);
    this.#above.add(event);
    if (event.event === 'ended') this.close();
    // The same verdict may follow for other nodes.
    else if (event.event === 'verdict') this.#soon(minFrameMs);
    else this.#soon(Math.max(0, this.#drawnAt + minFrameMs - this.clock.now()));
  }

  suspend(prompts: boolean): void {
    if (this.#state !== 'shown') return;
    this.#leave(prompts ? this.#height : 0);
    if (prompts) this.#omitted = this.#board.rows.filter(({ status }) => status === 'done').map(({ name }) => name);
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
    if (ended === undefined || isPauseOfPart(ended, this.look)) return;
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
    const lines = this.#above.take().flatMap((line) => folded(line, { columns: this.screen.columns() }).split('\n'));
    return lines.length === 0 ? '\r' : `\r${eraseView}${lines.map((line) => `${line}\r\n`).join('')}`;
  }

  #frame(rows: number): readonly string[] {
    if (!this.#board.begun || rows === 0) return [];
    const { ended } = this.#board;
    const now = ended === undefined ? this.clock.now() : Date.parse(ended.time);
    const columns = (this.screen.columns() || 80) - 1;
    const lines = boardLines(this.#board, { now, columns, rows, omitted: this.#omitted }, this.look, this.#paint);
    return ['', ...lines].map((line) => `${eraseRight}${line}\r\n`);
  }

  /** Lines available to the view, excluding the empty line above it and the cursor line below it. */
  get #height(): number {
    return Math.max(1, (this.screen.rows() || 24) - 2);
  }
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
