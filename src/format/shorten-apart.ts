import { displayWidth, shorten } from './prose.ts';

/**
 * For a column that cannot grow: returns a function that shortens each of `texts` to `width`, and no two to the same
 * text. Texts that begin alike show their ends, or else the place where they differ, or else a number.
 */
export function shortenApart(texts: readonly string[], width: number): (text: string) => string {
  const shown = new Map(texts.map((text) => [text, shorten(text, width)]));
  const cutAlike = () => groupsOf(shown).map((group) => group.filter((text) => displayWidth(text) > width));
  for (const text of cutAlike().flat()) shown.set(text, shortenMiddle(text, width));
  for (const group of cutAlike()) {
    const start = Math.max(0, sharedLength(group) - Math.floor(width / 3));
    for (const text of group)
      shown.set(text, shorten(start === 0 ? text : `…${[...text].slice(start).join('')}`, width));
  }
  for (const [index, text] of cutAlike().flat().sort().entries()) {
    const mark = `#${index + 1}`;
    if (mark.length < width) shown.set(text, shorten(text, width - mark.length) + mark);
  }
  return (text) => shown.get(text) ?? shorten(text, width);
}

/** Returns the least width at which `cut` keeps different texts different. */
export function widthApart(texts: readonly string[], cut = shorten): number {
  const different = [...new Set(texts)];
  let [low, high] = [1, different.reduce((widest, text) => Math.max(widest, displayWidth(text)), 1)];
  while (low < high) {
    const width = Math.floor((low + high) / 2);
    const seen = new Set<string>();
    if (different.every((text, index) => seen.add(cut(text, width)).size > index)) high = width;
    else low = width + 1;
  }
  return high;
}

/** The texts that share their short form with another. */
function groupsOf(shown: ReadonlyMap<string, string>): readonly (readonly string[])[] {
  const groups = new Map<string, string[]>();
  for (const [text, short] of shown) {
    if (!groups.has(short)) groups.set(short, []);
    groups.get(short)?.push(text);
  }
  return [...groups.values()].filter((group) => group.length > 1);
}

/** `billing.in…ted.retry`. Names that belong together tend to differ at their ends. */
export function shortenMiddle(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  const start = shorten(text, Math.ceil(width / 2));
  const room = Math.floor(width / 2);
  const end = room === 0 ? [] : [...text].slice(-room);
  while (end.length > 0 && displayWidth(end.join('')) > room) end.shift();
  return start + end.join('');
}

/** Counts the code points with which all texts begin. */
function sharedLength(texts: readonly string[]): number {
  const [first = [], ...others] = texts.map((text) => [...text]);
  const at = first.findIndex((character, index) => others.some((other) => other[index] !== character));
  return at === -1 ? first.length : at;
}
