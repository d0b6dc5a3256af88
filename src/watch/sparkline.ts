const barGlyphs = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/**
 * Draws the latest values as bars in exactly `width` columns, newest on the right. The scale runs from zero to `top` or
 * the largest value. Unknown values are blank.
 */
export function sparkline(values: readonly (number | null)[], width: number, top?: number): string {
  if (width <= 0) return '';
  const shown = values.slice(-width);
  const highest = top ?? shown.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);
  const bars = shown.map((value) => {
    if (value === null) return ' ';
    const step = highest <= 0 ? 0 : Math.ceil((value / highest) * barGlyphs.length) - 1;
    return barGlyphs[Math.min(barGlyphs.length - 1, Math.max(0, step))];
  });
  return bars.join('').padStart(width);
}
