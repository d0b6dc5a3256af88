// The layout of the describe commands: a label on the left, and its lines beside it.

import { formatNumber } from '../checks/finding.ts';
import type { Paint } from '../format/colours.ts';
import { folded } from '../format/prose.ts';
import type { Result } from '../format/result.ts';

/** A section without lines is left out. Null and undefined are shown as unknown. */
export type Section = readonly [label: string, lines: readonly string[] | null | undefined];

export function screenText(title: string, sections: readonly Section[], paint: Paint): string {
  const lines = sections.flatMap(([label, content]) =>
    (content ?? [paint('unknown', 'warn')]).map((line, at) => {
      const text = folded(`${' '.repeat(margin)}${line}`);
      return at === 0 ? `${paint(label, 'label')}${text.slice(label.length)}\n` : `${text}\n`;
    }),
  );
  return `${folded(title)}\n${lines.join('')}`;
}

/** Prints a screen as it is, so its names must be escaped already. */
export const screenResult = (screen: string): Result => ({
  kind: 'passed',
  verbatim: true,
  start: async (sink) => {
    await sink('stdout', Buffer.from(screen));
    return 0;
  },
});

export const margin = 14;

export const orNone = (lines: readonly string[]) => (lines.length === 0 ? ['none'] : lines);

export const firstOf = <T>(all: readonly T[], lines: (some: readonly T[]) => readonly string[], most = 8) => [
  ...lines(all.slice(0, most)),
  ...(all.length > most ? [`and ${formatNumber(all.length - most)} more, which -o json shows`] : []),
];
