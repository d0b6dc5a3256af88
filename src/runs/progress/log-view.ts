import type { Clock } from '../../async/clock.ts';
import { type Paint, painter } from '../../format/colours.ts';
import { counted } from '../../format/prose.ts';
import { clockTime, duration } from '../../format/time-text.ts';
import type { RunEvent } from '../records/event.ts';
import { Board } from './board.ts';
import { BriefMessages } from './brief-messages.ts';
import { endedText, endedTextBelowNodes, eventLines, isPauseOfPart, progressLines, safeLines } from './event-text.ts';
import type { DisplayStyle, Renderer, Screen } from './renderer.ts';
import { ShownWarnings } from './shown-warnings.ts';
import { stateDescriptions } from './words.ts';

/** Within this time, a step prints no reason for waiting twice, and only a few different ones. */
const repeatAfterMs = 30_000;
const maxReasons = 5;

/** The silence after which a line shows that the run is alive. Full progress repeats its reasons before that. */
const silenceMs = { brief: 30_000, full: 60_000 };

/** Appends lines, for a pipe or a log: one per event, or with brief progress, one per message and finished node. */
export class LogView implements Renderer {
  readonly #board = new Board();
  readonly #paint: Paint;
  readonly #warnings: ShownWarnings;
  readonly #messages: BriefMessages;
  readonly #passedChecks = new Set<string>();
  readonly #waits = new Map<string, readonly { readonly reason: string; readonly at: number }[]>();
  #printedAt = 0;
  #stopTimer: (() => void) | undefined;
  #isSuspended = false;

  readonly screen: Screen;
  readonly clock: Clock;
  readonly look: DisplayStyle;

  constructor(screen: Screen, clock: Clock, look: DisplayStyle) {
    this.screen = screen;
    this.clock = clock;
    this.look = look;
    this.#paint = painter(look.colour);
    this.#warnings = screen.warnings ?? new ShownWarnings();
    this.#messages = new BriefMessages(this.#board, look, this.#warnings);
  }

  event(event: RunEvent): void {
    if (this.#stopTimer === undefined) {
      this.#printedAt = this.clock.now();
      this.#stopTimer = this.clock.every(1000, () => this.#showLife());
    }
    this.#board.follow(event);
    if (event.event === 'ended' && isPauseOfPart(event, this.look)) {
      this.#print(this.#messages.take());
      const nodes = progressLines(event, this.#board.states);
      if (nodes !== '') this.#print(safeLines(nodes, this.look));
      this.close();
      return;
    }
    if (this.look.isBrief) this.#printBriefly(event);
    else this.#printFully(event);
    if (event.event !== 'ended') return;
    const summary = this.look.isBrief && event.outcome === 'done' ? endedTextBelowNodes : endedText;
    this.#print(['', ...safeLines(summary(event, { ...this.look, states: this.#board.states }), this.look)]);
    this.close();
  }

  suspend(): void {
    this.#print(this.#messages.take());
    this.#isSuspended = true;
  }

  resume(): void {
    this.#printedAt = this.clock.now();
    this.#isSuspended = false;
  }

  close(): void {
    this.#stopTimer?.();
    this.#print(this.#messages.take());
  }

  #printBriefly(event: RunEvent): void {
    this.#messages.add(event);
    // The same verdict may follow for other nodes.
    if (event.event !== 'verdict') this.#print(this.#messages.take());
    if (event.event === 'started' || event.event === 'node-done') this.#printEvent(event);
  }

  #printFully(event: RunEvent): void {
    // Verdicts of the final verification get their own lines.
    if (event.event === 'verdict' && event.level === 'ok' && this.#board.started === undefined) {
      this.#passedChecks.add(event.check);
      return;
    }
    if (event.event !== 'verdict') this.#printPassedChecks(event.time);
    if (event.event === 'waiting' ? this.#isTooSoon(event) : this.#warnings.repeats(event)) return;
    this.#printEvent(event);
    if (event.event === 'state-done') this.#waits.delete(`${event.node ?? ''} ${event.state}`);
  }

  /** Changed numbers make no new reason, and neither do the names beside a count such as `12 of 500 queues`. */
  #isTooSoon(event: Extract<RunEvent, { event: 'waiting' }>): boolean {
    const place = `${event.node ?? ''} ${event.state}`;
    const words = event.reason.replace(/\b\d+([.,]\d+)*\b/g, '0');
    const count = /\b0 of 0\b( [a-z]+\b)?/.exec(words)?.[0];
    // The first estimate of the time left is news.
    const reason = count === undefined ? words : `${count} ${/, about .* left$/.test(words)}`;
    const at = Date.parse(event.time);
    const recent = (this.#waits.get(place) ?? []).filter((wait) => at - wait.at < repeatAfterMs);
    if (count === undefined && recent.length >= maxReasons) return true;
    if (recent.some((wait) => wait.reason === reason)) return true;
    this.#waits.set(place, [...recent, { reason, at }]);
    return false;
  }

  #showLife(): void {
    if (this.#isSuspended) return;
    this.#print(this.#messages.take());
    const now = this.clock.now();
    if (now - this.#printedAt < silenceMs[this.look.isBrief ? 'brief' : 'full']) return;
    const { whole, rows } = this.#board;
    const node = whole === undefined ? rows.findLast(({ status }) => status === 'active')?.name : undefined;
    const step = this.#board.activityOf(node);
    const text =
      step === undefined
        ? 'still running'
        : `in ${step.state} for ${duration((now - step.since) / 1000)}: ${step.reason ?? stateDescriptions[step.state]}`;
    this.#printLine(new Date(now).toISOString(), node ?? 'cluster', text);
  }

  #printPassedChecks(time: string): void {
    const checks = [...this.#passedChecks];
    if (checks.length > 0)
      this.#printLine(time, 'cluster', `${counted(checks.length, 'check')} passed: ${checks.join(', ')}`);
    this.#passedChecks.clear();
  }

  #printEvent(event: RunEvent): void {
    this.#print(eventLines(event, this.#board, this.look, this.#paint));
  }

  #printLine(time: string, name: string, text: string): void {
    this.#print([this.look.visible(`${clockTime(time)} ${name.padEnd(this.#board.nameWidth)}  ${text}`)]);
  }

  #print(lines: readonly string[]): void {
    if (lines.length === 0) return;
    this.#printedAt = this.clock.now();
    this.screen.write(lines.map((line) => `${line}\n`).join(''));
  }
}
