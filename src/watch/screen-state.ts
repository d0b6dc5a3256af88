import type { History } from './history.js';
import type { EventRecord, WatchRecord } from './record.js';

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
  /** Set while a recording is replayed. */
  readonly replay?: { readonly file: string; readonly speed: number; readonly ended: boolean } | undefined;
}

export interface View {
  readonly focus: ScreenSection;
  /** Scroll offset of each list, in rows. */
  readonly scroll: Readonly<Record<ScreenSection, number>>;
  readonly help: boolean;
  readonly paused: boolean;
}

export const sections = ['queues', 'nodes', 'events'] as const;
export type ScreenSection = (typeof sections)[number];

export const initialView: View = {
  focus: 'queues',
  scroll: { queues: 0, nodes: 0, events: 0 },
  help: false,
  paused: false,
};
