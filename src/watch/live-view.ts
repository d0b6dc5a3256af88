import type { Clock } from '../clock.js';
import { Frame } from './frame.js';
import { type EventRecord, type QueueSort, queueSorts, type WatchRecord } from './record.js';
import { maxScrollOffsets, type Size, screenLines } from './screen-lines.js';
import { History, initialView, type ScreenSection, type ScreenState, sections, type View } from './screen-state.js';

/** The output terminal. */
export interface Canvas {
  columns(): number;
  rows(): number;
  write(text: string): Promise<void>;
}

export interface LiveViewOptions {
  readonly clock: Clock;
  readonly colour: boolean;
  readonly replay?: { readonly file: string; readonly speed: number } | undefined;
  /** Requests another sort key for the longest queues. */
  readonly sort: (by: QueueSort) => void;
  readonly quit: (how: 'quit' | 'interrupt') => void;
}

/** Maximum number of events kept. */
const maxEvents = 500;

/** The screen of `watch`: shows records, handles keys and redraws only the changes. */
export class LiveView {
  readonly #frame: Frame;
  readonly #history = new History();
  #events: readonly EventRecord[] = [];
  #record: WatchRecord | undefined;
  #view: View = initialView;
  #sort: QueueSort = 'messages';
  #ended = false;
  #drawing: Promise<void> = Promise.resolve();
  /** True if another draw is due once the terminal has accepted the current frame. */
  #pending = false;
  #busy = false;

  constructor(
    readonly canvas: Canvas,
    readonly options: LiveViewOptions,
  ) {
    this.#frame = new Frame(options.colour);
  }

  /** Shows a record. While paused, still collects history and events for later. */
  show(record: WatchRecord): void {
    this.#history.add(record);
    this.#events = [...this.#events, ...record.events].slice(-maxEvents);
    if (!this.#view.paused) this.#record = record;
    this.draw();
  }

  /** Marks the end of the records. The screen stays open. */
  end(): void {
    this.#ended = true;
    this.draw();
  }

  typed(text: string): void {
    for (const key of splitKeys(text)) this.#press(key);
    this.draw();
  }

  /** Redraws everything after a resize. */
  resized(): void {
    this.#frame.forget();
    this.draw();
  }

  /** Coalesces draws while a frame is being written, so that stale frames do not pile up on a slow connection. */
  draw(): void {
    this.#pending = true;
    if (!this.#busy) this.#drawing = this.#drawPending();
  }

  /** Resolves when all frames are written. */
  drawn(): Promise<void> {
    return this.#drawing;
  }

  async #drawPending(): Promise<void> {
    this.#busy = true;
    while (this.#pending) {
      this.#pending = false;
      const size = this.#size;
      const text = this.#frame.update(screenLines(this.#state(), size), size);
      if (text !== '') await this.canvas.write(text);
    }
    this.#busy = false;
  }

  #press(key: string): void {
    const { quit, sort } = this.options;
    const limits = {
      furthest: maxScrollOffsets(this.#state(), this.#size),
      page: Math.max(1, Math.floor(this.#size.rows / 4)),
    };
    const effect = applyKey(key, this.#view, limits);
    if (effect === 'quit' || effect === 'interrupt') quit(effect);
    else if (effect === 'redraw') this.#frame.forget();
    else if (effect === 'sort' || effect === 'sort-back') this.#cycleSort(effect, sort);
    else this.#view = effect;
  }

  #cycleSort(effect: 'sort' | 'sort-back', sort: (by: QueueSort) => void): void {
    const at = queueSorts.indexOf(this.#sort) + (effect === 'sort' ? 1 : queueSorts.length - 1);
    this.#sort = queueSorts[at % queueSorts.length] ?? 'messages';
    sort(this.#sort);
  }

  get #size(): Size {
    return { columns: this.canvas.columns(), rows: this.canvas.rows() };
  }

  #state(): ScreenState {
    const { replay, clock } = this.options;
    return {
      ...{
        record: sortQueues(this.#record, this.#sort),
        history: this.#history,
        events: this.#events,
        now: clock.now(),
      },
      ...{ view: this.#view, replay: replay && { ...replay, ended: this.#ended } },
    };
  }
}

/** Re-sorts the known queues at once. The next interval fetches the right queues for the new key. */
function sortQueues(record: WatchRecord | undefined, by: QueueSort): WatchRecord | undefined {
  const { queues } = record ?? {};
  if (record === undefined || !queues || queues.sorted_by === by) return record;
  const longest = queues.longest.toSorted((a, b) => b[by] - a[by]);
  return { ...record, queues: { ...queues, sorted_by: by, longest } };
}

/** A key action other than a view change. */
export type KeyAction = 'quit' | 'interrupt' | 'sort' | 'sort-back' | 'redraw';

/** The maximum scroll offset of each list, and the PgDn step. */
export interface ScrollLimits {
  readonly furthest: Readonly<Record<ScreenSection, number>>;
  readonly page: number;
}

/** Returns a key's effect: a new view or an action. */
export function applyKey(key: string, view: View, { furthest, page }: ScrollLimits): View | KeyAction {
  if (key === '\x03') return 'interrupt';
  if (key === 'q' || key === 'Q') return 'quit';
  if (key === '\x0c') return 'redraw';
  if (key === '?' || key === 'h') return { ...view, help: !view.help };
  if (view.help) return { ...view, help: false };
  if (key === ' ') return { ...view, paused: !view.paused };
  if (key === '\t') return { ...view, focus: cycleFocus(view.focus, 1) };
  if (key === '\x1b[Z') return { ...view, focus: cycleFocus(view.focus, -1) };
  if (key === 's' || arrow(key) === 'C') return 'sort';
  if (arrow(key) === 'D') return 'sort-back';
  const by = scrollDistance(key, page);
  if (by === undefined) return view;
  const at = Math.max(0, Math.min(furthest[view.focus], view.scroll[view.focus] + by));
  return { ...view, scroll: { ...view.scroll, [view.focus]: at } };
}

/** Splits input into keys. Fast typing or a slow connection can put several in one chunk. */
export const splitKeys = (text: string): readonly string[] => text.match(/\x1b[[O][\d;]*[A-Za-z~]|[\s\S]/gu) ?? [];

function cycleFocus(focus: View['focus'], by: number): View['focus'] {
  return sections[(sections.indexOf(focus) + by + sections.length) % sections.length] ?? focus;
}

/** `A` up, `B` down, `C` right, `D` left, in both ways that terminals send them. */
const arrow = (key: string): string | undefined => /^\x1b[[O]([ABCDHF])$/.exec(key)?.[1];

function scrollDistance(key: string, page: number): number | undefined {
  const byKey: Readonly<Record<string, number>> = {
    ...{ '\x1b[5~': -page, '\x1b[6~': page, '\x1b[1~': Number.NEGATIVE_INFINITY, '\x1b[4~': Number.POSITIVE_INFINITY },
    ...{ k: -1, j: 1 },
  };
  const byArrow: Readonly<Record<string, number>> = {
    A: -1,
    B: 1,
    H: Number.NEGATIVE_INFINITY,
    F: Number.POSITIVE_INFINITY,
  };
  return byKey[key] ?? byArrow[arrow(key) ?? ''];
}
