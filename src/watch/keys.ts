import { type ScreenSection, sections, type View } from './screen-state.js';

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
