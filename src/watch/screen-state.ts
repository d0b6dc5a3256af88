import { objectKey } from '../text/object-key.ts';
import { percentUsed } from './format-numbers.ts';
import type { Answer } from './inspector.ts';
import type { EventRecord, QueueRecord, QueueSort, WatchRecord } from './record.ts';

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

const sections = ['queues', 'nodes', 'events'] as const;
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
    retainSeries(this.#queues, queues.map(objectKey));
    for (const queue of queues) push(this.#queues, objectKey(queue), queue.messages);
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
    return this.#queues.get(objectKey(queue)) ?? [];
  }
}

function push(series: Map<string, Samples>, name: string, value: number | null): void {
  const values = series.getOrInsert(name, []);
  values.push(value);
  if (values.length > maxSamples) values.shift();
}

/** Drops series that are no longer listed, because a cluster keeps creating new queues. */
function retainSeries(series: Map<string, Samples>, names: readonly string[]): void {
  const wanted = new Set(names);
  for (const name of series.keys()) if (!wanted.has(name)) series.delete(name);
}

/** A key action other than a view change. */
export type KeyAction = 'quit' | 'interrupt' | 'sort' | 'sort-back' | 'redraw';

/** The facts about the screen that keys depend on. */
export interface KeyContext {
  /** The maximum scroll offset of each list. */
  readonly furthest: Readonly<Record<ScreenSection, number>>;
  /** The maximum scroll offset of the help or the details. */
  readonly furthestInPage?: number;
  /** The PgDn step in rows. */
  readonly page: number;
  readonly selected?: Subject | undefined;
}

/** Returns a key's effect: a new view or an action. */
export function applyKey(key: string, view: View, context: KeyContext): View | KeyAction {
  if (key === '\x03') return 'interrupt';
  if (key === '\x0c') return 'redraw';
  if (view.draft !== undefined) return editFilter(key, view, view.draft);
  if (key === 'q' || key === 'Q') return 'quit';
  if (key === '?' || key === 'h') return { ...view, help: !view.help, pageScroll: 0 };
  if (key === ' ' && !view.help) return { ...view, paused: !view.paused };
  return view.help || view.opened !== undefined ? applyInPage(key, view, context) : applyInLists(key, view, context);
}

function applyInLists(key: string, view: View, { furthest, page, selected }: KeyContext): View | KeyAction {
  if (key === '\t') return { ...view, focus: nextIn(sections, view.focus) };
  if (key === '\x1b[Z') return { ...view, focus: nextIn(sections, view.focus, -1) };
  if (key === '/') return { ...showList(view, view.list, view.filter), draft: view.filter };
  if (key === 'c') return showList(view, nextIn(mainLists, view.list), '');
  if (key === escapeKey) return showList(view, view.filter === '' ? 'queues' : view.list, '');
  if (isEnter(key) && view.focus === 'queues') return { ...view, opened: selected, pageScroll: 0 };
  if (view.list === 'queues' && (key === 's' || arrow(key) === 'C')) return 'sort';
  if (view.list === 'queues' && arrow(key) === 'D') return 'sort-back';
  const by = scrollDistance(key, page);
  if (by === undefined) return view;
  const at = Math.max(0, Math.min(furthest[view.focus], view.scroll[view.focus] + by));
  return { ...view, scroll: { ...view.scroll, [view.focus]: at } };
}

function applyInPage(key: string, view: View, { furthestInPage = 0, page }: KeyContext): View {
  const by = scrollDistance(key, page);
  if (by !== undefined) return { ...view, pageScroll: Math.max(0, Math.min(furthestInPage, view.pageScroll + by)) };
  if (view.help) return { ...view, help: false, pageScroll: 0 };
  return key === escapeKey || isEnter(key) ? { ...view, opened: undefined } : view;
}

function editFilter(key: string, view: View, draft: string): View {
  if (isEnter(key)) return { ...view, filter: draft, draft: undefined };
  if (key === escapeKey) return { ...view, draft: undefined };
  if (key === '\x7f' || key === '\b') return { ...view, draft: draft.replace(/.$/su, '') };
  if (key === '\x15') return { ...view, draft: '' };
  return /\p{Cc}/u.test(key) || draft.length >= maxFilterLength ? view : { ...view, draft: draft + key };
}

function showList(view: View, list: MainList, filter: string): View {
  return { ...view, list, filter, focus: 'queues', scroll: { ...view.scroll, queues: 0 } };
}

/** No queue has a longer name. */
const maxFilterLength = 255;
const escapeKey = '\x1b';
const isEnter = (key: string): boolean => key === '\r' || key === '\n';

/** Splits input into keys. Fast typing or a slow connection can put several in one chunk. */
export const splitKeys = (text: string): readonly string[] => text.match(/\x1b[[O][\d;]*[A-Za-z~]|[\s\S]/gu) ?? [];

/** Returns the next choice, or with -1 the previous one. The first follows the last. */
export function nextIn<T>(choices: readonly T[], current: T, by: 1 | -1 = 1): T {
  return choices.at((choices.indexOf(current) + by) % choices.length) ?? current;
}

/** `A` up, `B` down, `C` right, `D` left, in both ways that terminals send them. */
const arrow = (key: string): string | undefined => /^\x1b[[O]([ABCDHF])$/.exec(key)?.[1];

function scrollDistance(key: string, page: number): number | undefined {
  const byKey: Readonly<Record<string, number>> = {
    '\x1b[5~': -page,
    '\x1b[6~': page,
    '\x1b[1~': Number.NEGATIVE_INFINITY,
    '\x1b[4~': Number.POSITIVE_INFINITY,
    k: -1,
    j: 1,
  };
  const byArrow: Readonly<Record<string, number>> = {
    A: -1,
    B: 1,
    H: Number.NEGATIVE_INFINITY,
    F: Number.POSITIVE_INFINITY,
  };
  return byKey[key] ?? byArrow[arrow(key) ?? ''];
}
