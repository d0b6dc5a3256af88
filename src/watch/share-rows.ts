import type { ScreenSection } from './screen-state.js';

/** Rows of each list below its title; 0 hides the list. `blank` puts an empty line between lists. */
export type RowAllocation = Readonly<Record<ScreenSection, number>> & { readonly blank: boolean };

/**
 * Divides the rows among the lists. Nodes come first, because they are usually few; many nodes get two fifths. Events
 * get a fifth, or the rows that queues do not need. A short screen drops events first, then queues.
 */
export function allocateRows(room: number, wanted: Readonly<Record<ScreenSection, number>>): RowAllocation {
  const parts = room >= 10 ? 3 : room >= 6 ? 2 : 1;
  const blank = room >= 14;
  const rows = Math.max(0, room - parts - (blank ? parts - 1 : 0));
  if (parts === 1) return { nodes: Math.min(rows, wanted.nodes), queues: 0, events: 0, blank };
  const minEventRows = parts === 3 ? Math.max(2, Math.floor(rows / 5)) : 0;
  const nodes = Math.min(wanted.nodes, Math.max(3, Math.floor((rows * 2) / 5)), rows - minEventRows - 1);
  if (parts === 2) return { nodes, queues: rows - nodes, events: 0, blank };
  const queues = Math.min(wanted.queues, rows - nodes - minEventRows);
  const left = rows - nodes - queues;
  const events = Math.min(left, Math.max(minEventRows, wanted.events));
  const more = Math.min(wanted.nodes - nodes, left - events);
  return { nodes: nodes + more, queues, events, blank };
}
