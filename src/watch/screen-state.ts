import { percentUsed } from './format-numbers.js';
import type { Answer } from './inspector.js';
import type { EventRecord, QueueRecord, QueueSort, WatchRecord } from './record.js';

/** Everything that the screen shows: the data and the user's view settings. */
export interface ScreenState {
  /** Undefined until the first record arrives. */
  readonly record: WatchRecord | undefined;
  readonly history: History;
  /** The newest last. */
  readonly events: readonly EventRecord[];
  /** ms since 1970. */
  readonly now: number;
  readonly view: View;
  /** The order that the user chose. The record follows with its next queue list. */
  readonly sort?: QueueSort;
  /** The filtered queues, the connections or the channels; undefined until the server answers. */
  readonly listed?: Answer | undefined;
  /** The details of `view.opened`. */
  readonly detailed?: Answer | undefined;
  /** Set while a recording is replayed. */
  readonly replay?: { readonly file: string; readonly speed: number; readonly ended: boolean } | undefined;
}

export interface View {
  readonly focus: ScreenSection;
  /** Scroll offset of each list, in rows. For `queues`, the section of the main list, it is the selected row. */
  readonly scroll: Readonly<Record<ScreenSection, number>>;
  readonly help: boolean;
  readonly paused: boolean;
  readonly list: MainList;
  /** Text that the rows of the main list must contain. */
  readonly filter: string;
  /** The filter while the user types it. */
  readonly draft?: string | undefined;
  /** The object whose details are shown instead of the lists. */
  readonly opened?: Subject | undefined;
  /** Scroll offset of the details or the help. */
  readonly pageScroll: number;
}

export const mainLists = ['queues', 'connections', 'channels'] as const;
export type MainList = (typeof mainLists)[number];

/** Identifies a row of the main list. */
export interface Subject {
  readonly kind: 'queue' | 'connection' | 'channel';
  readonly vhost: string;
  readonly name: string;
}

/** A filter is plain text, and ignores case. */
export const containsText = (text: string, filter: string): boolean =>
  text.toLowerCase().includes(filter.toLowerCase());

export const sections = ['queues', 'nodes', 'events'] as const;
export type ScreenSection = (typeof sections)[number];

export const initialView: View = {
  focus: 'queues',
  scroll: { queues: 0, nodes: 0, events: 0 },
  help: false,
  paused: false,
  list: 'queues',
  filter: '',
  pageScroll: 0,
};

/** Maximum sparkline width. */
const maxSamples = 240;

type Samples = (number | null)[];

/** Recent values for the sparklines, newest last. */
export class History {
  readonly #cluster = new Map<string, Samples>();
  readonly #memory = new Map<string, Samples>();
  readonly #queues = new Map<string, Samples>();

  add(record: WatchRecord): void {
    for (const [name, value] of Object.entries({ ...record.totals, ...record.rates })) push(this.#cluster, name, value);
    retainSeries(
      this.#memory,
      record.nodes.map(({ name }) => name),
    );
    for (const node of record.nodes) push(this.#memory, node.name, percentUsed(node.memory));
    const { longest: queues = [] } = record.queues ?? {};
    retainSeries(this.#queues, queues.map(queueKey));
    for (const queue of queues) push(this.#queues, queueKey(queue), queue.messages);
  }

  /** Returns the history of a rate or total by its key in the record. */
  series(name: string): readonly (number | null)[] {
    return this.#cluster.get(name) ?? [];
  }

  /** Returns a node's memory history, in percent of its limit. */
  memoryOf(node: string): readonly (number | null)[] {
    return this.#memory.get(node) ?? [];
  }

  /** Returns the history of a queue's message count. */
  lengthOf(queue: QueueRecord): readonly (number | null)[] {
    return this.#queues.get(queueKey(queue)) ?? [];
  }
}

export const queueKey = ({ vhost, name }: Pick<QueueRecord, 'vhost' | 'name'>): string => `${vhost}\0${name}`;

function push(series: Map<string, Samples>, name: string, value: number | null): void {
  const values = series.get(name) ?? [];
  values.push(value);
  if (values.length > maxSamples) values.shift();
  series.set(name, values);
}

/** Drops series that are no longer listed, because a cluster keeps creating new queues. */
function retainSeries(series: Map<string, Samples>, names: readonly string[]): void {
  const wanted = new Set(names);
  for (const name of series.keys()) if (!wanted.has(name)) series.delete(name);
}
