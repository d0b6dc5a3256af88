import { visible } from '../format/visible.ts';

export interface ChartLine {
  readonly label: string;
  readonly values: readonly (number | null)[];
}

export interface Chart {
  readonly title: string;
  readonly lines: readonly ChartLine[];
  /** Formats a value. */
  readonly unit: (value: number) => string;
  /** Top of the scale; raised if a value exceeds it. */
  readonly top?: number | undefined;
  /** The values are free bytes: the lowest is the worst, and the scale is round in KiB, MiB or GiB. */
  readonly freeBytes?: true;
}

/** The time axis: `start` is the epoch time of the first point, `width` the distance between points, both in ms. */
export interface TimeAxis {
  readonly start: number;
  readonly width: number;
  readonly count: number;
}

const size = { width: 720, height: 200, left: 64, right: 8, top: 8, bottom: 22 };
const plot = { width: size.width - size.left - size.right, height: size.height - size.top - size.bottom };

/**
 * Renders a chart as a figure with inline SVG. Lines differ in colour and dash; the legend shows their last and worst
 * values.
 */
export function chartFigure({ title, lines, unit, top, freeBytes }: Chart, span: TimeAxis): string {
  const largest = lines.reduce((most, { values }) => Math.max(most, peakOf(values)), 0);
  const scaleTop = (freeBytes ? niceBytesTop : niceTop)(Math.max(largest, top ?? 0));
  const paths = lines.map(
    ({ values }, at) =>
      `<path class="line c${at % 8}${at >= 8 ? ' dashed' : ''}" d="${pathOf(values, scaleTop, span.count)}"/>`,
  );
  const legend = lines.map(({ label, values }, at) => {
    const last = values.findLast((value) => value !== null);
    const worst = freeBytes ? `at least ${unit(lowestOf(values))}` : `peak ${unit(peakOf(values))}`;
    const summary = last === undefined || last === null ? 'unknown' : `${unit(last)}, ${worst}`;
    return `<li><i class="c${at % 8}${at >= 8 ? ' dashed' : ''}"></i>${escapeHtml(label)} <small>${escapeHtml(summary)}</small></li>`;
  });
  return `<figure><figcaption>${escapeHtml(title)}</figcaption>
<svg viewBox="0 0 ${size.width} ${size.height}" role="img" aria-label="${escapeHtml(title)}">
${[0, 0.5, 1].map((share) => valueLine(scaleTop, share, unit)).join('\n')}
${[0, 0.25, 0.5, 0.75, 1].map((share) => timeMark(span, share)).join('\n')}
${paths.join('\n')}
</svg>
<ul>${legend.join('')}</ul></figure>`;
}

/** Builds the SVG path. Unknown values leave a gap, and an isolated point becomes a dot. */
function pathOf(values: readonly (number | null)[], scaleTop: number, count: number): string {
  let penDown = false;
  return values
    .map((value, at) => {
      if (value === null) {
        penDown = false;
        return '';
      }
      // A horizontal run needs only its end points.
      if (penDown && value === values[at - 1] && value === values[at + 1]) return '';
      const place = `${x(count <= 1 ? 0 : at / (count - 1))} ${y(value / scaleTop)}`;
      const alone = !penDown && (values[at + 1] ?? null) === null;
      const step = penDown ? `L${place}` : `M${place}${alone ? 'h0.1' : ''}`;
      penDown = true;
      return step;
    })
    .join('');
}

function valueLine(scaleTop: number, share: number, unit: (value: number) => string): string {
  const at = y(share);
  // Omit the middle label if it repeats the top one, as for a count from 0 to 1.
  const label = share === 0.5 && unit(scaleTop / 2) === unit(scaleTop) ? '' : unit(scaleTop * share);
  return `<path class="grid" d="M${size.left} ${at}H${size.width - size.right}"/><text x="${size.left - 6}" y="${at + 4}" text-anchor="end">${escapeHtml(label)}</text>`;
}

function timeMark({ start, width, count }: TimeAxis, share: number): string {
  const time = formatUtc(start + share * width * Math.max(0, count - 1));
  const anchor = share === 0 ? 'start' : share === 1 ? 'end' : 'middle';
  const long = width * count > 24 * 3_600_000;
  return `<text x="${x(share)}" y="${size.height - 6}" text-anchor="${anchor}">${long ? time.slice(5, 16) : time.slice(11)}</text>`;
}

const x = (share: number): number => round(size.left + share * plot.width);
const y = (share: number): number => round(size.top + (1 - Math.min(1, Math.max(0, share))) * plot.height);
const round = (value: number): number => Math.round(value * 10) / 10;
const peakOf = (values: readonly (number | null)[]): number =>
  values.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);
const lowestOf = (values: readonly (number | null)[]): number => Math.min(...values.filter((value) => value !== null));

/** Like `niceTop`, in the binary unit in which the value is shown. */
function niceBytesTop(bytes: number): number {
  const unit = 1024 ** Math.floor(Math.log2(Math.max(1, bytes)) / 10);
  const top = niceTop(bytes / unit);
  return (top >= 1000 ? 1024 : top) * unit;
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function niceTop(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((times) => times * power).find((candidate) => candidate >= value * 0.9999) ?? value;
}

/** Escapes untrusted text for HTML content and attributes, including control characters. */
export const escapeHtml = (text: string): string =>
  visible(text).replaceAll(/[&<>"']/g, (character) => entities[character] ?? character);

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Formats a time as `2026-11-30 12:03:41`, in UTC because the reader may be in another time zone. */
export const formatUtc = (time: number): string => new Date(time).toISOString().slice(0, 19).replace('T', ' ');
