import type { ManagementApi } from '../api/management-api.ts';
import type { Clock } from '../async/clock.ts';
import { objectKey } from '../text/object-key.ts';
import { Inspector } from './inspector.ts';
import { Frame } from './layout.ts';
import { mainList } from './main-list.ts';
import { type EventRecord, longestFirst, type QueueSort, queueSorts, type WatchRecord } from './record.ts';
import { keyContext, type Size, screenLines } from './screen-lines.ts';
import {
  applyKey,
  History,
  initialView,
  nextIn,
  type ScreenState,
  type Subject,
  splitKeys,
  type View,
} from './screen-state.ts';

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
  /** Returns the API of a node that answers. A replay has no such function. */
  readonly api?: (() => ManagementApi | undefined) | undefined;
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
  readonly #list: Inspector | undefined;
  readonly #details: Inspector | undefined;
  /** The row that the user moved to. The selection follows it when the order changes. */
  #selected: Subject | undefined;
  #events: readonly EventRecord[] = [];
  #record: WatchRecord | undefined;
  #view: View = initialView;
  #sort: QueueSort = 'messages';
  #ended = false;
  #drawing: Promise<void> = Promise.resolve();
  /** True if another draw is due once the terminal has accepted the current frame. */
  #pending = false;
  #busy = false;

  readonly canvas: Canvas;
  readonly options: LiveViewOptions;

  constructor(canvas: Canvas, options: LiveViewOptions) {
    this.canvas = canvas;
    this.options = options;
    this.#frame = new Frame(options.colour);
    const inspector = () => options.api && new Inspector(options.api, options.clock, () => this.#dataChanged());
    this.#list = inspector();
    this.#details = inspector();
  }

  /** Shows a record. While paused, still collects history and events for later. */
  show(record: WatchRecord): void {
    this.#history.add(record);
    this.#events = [...this.#events, ...record.events].slice(-maxEvents);
    if (!this.#view.paused) {
      this.#record = record;
      (this.#view.opened === undefined ? this.#list : this.#details)?.refresh();
    }
    this.#dataChanged();
  }

  /** Cancels the requests, so that no late answer draws on the restored terminal. */
  close(): void {
    this.#list?.ask(undefined);
    this.#details?.ask(undefined);
  }

  /** Marks the end of the records. The screen stays open. */
  end(): void {
    this.#ended = true;
    this.draw();
  }

  typed(text: string): void {
    for (const key of splitKeys(text)) this.#press(key);
    const at = this.#view.scroll.queues;
    this.#selected = at === 0 ? undefined : this.#subjects()[at];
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
    // Typed text does not depend on the screen, and a paste may be long.
    const context =
      this.#view.draft === undefined ? keyContext(this.#state(), this.#size) : { furthest: this.#view.scroll, page: 0 };
    const effect = applyKey(key, this.#view, context);
    if (effect === 'quit' || effect === 'interrupt') quit(effect);
    else if (effect === 'redraw') this.#frame.forget();
    else if (effect === 'sort' || effect === 'sort-back') this.#cycleSort(effect, sort);
    else this.#view = effect;
    const { list, filter, opened } = this.#view;
    this.#list?.ask(list === 'queues' && filter === '' ? undefined : { list, filter, sort: this.#sort });
    this.#details?.ask(opened);
  }

  #dataChanged(): void {
    if (this.#selected !== undefined) {
      const { scroll } = this.#view;
      const keys = this.#subjects().map(objectKey);
      const found = keys.indexOf(objectKey(this.#selected));
      const at = found === -1 ? Math.max(0, Math.min(scroll.queues, keys.length - 1)) : found;
      this.#view = { ...this.#view, scroll: { ...scroll, queues: at } };
    }
    this.draw();
  }

  #subjects(): readonly Subject[] {
    return mainList(this.#state(), this.#size.columns).subjects;
  }

  #cycleSort(effect: 'sort' | 'sort-back', sort: (by: QueueSort) => void): void {
    this.#sort = nextIn(queueSorts, this.#sort, effect === 'sort' ? 1 : -1);
    this.#view = { ...this.#view, scroll: { ...this.#view.scroll, queues: 0 } };
    sort(this.#sort);
  }

  get #size(): Size {
    return { columns: this.canvas.columns(), rows: this.canvas.rows() };
  }

  #state(): ScreenState {
    const { replay, clock } = this.options;
    return {
      record: sortQueues(this.#record, this.#sort),
      history: this.#history,
      events: this.#events,
      now: clock.now(),
      sort: this.#sort,
      listed: this.#list?.answer,
      detailed: this.#details?.answer,
      view: this.#view,
      replay: replay && { ...replay, ended: this.#ended },
    };
  }
}

/** Re-sorts the known queues at once. The next interval fetches the right queues for the new key. */
function sortQueues(record: WatchRecord | undefined, by: QueueSort): WatchRecord | undefined {
  const { queues } = record ?? {};
  if (record === undefined || !queues || queues.sorted_by === by) return record;
  const longest = longestFirst(queues.longest, by);
  return { ...record, queues: { ...queues, longest } };
}
