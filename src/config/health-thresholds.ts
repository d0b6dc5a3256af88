import { parseDuration, parseNumber, parsePercentage, parseSize } from '../text/quantities.ts';

/** The values at which a finding becomes a warning or critical; undefined means never. */
export interface Threshold {
  readonly warning: number | undefined;
  readonly critical: number | undefined;
}

interface HealthMetric {
  /** Description of the measured quantity. */
  readonly description: string;
  readonly unit: string;
  /** The direction in which values get worse. */
  readonly worse: 'more' | 'less';
  /** Default thresholds: warning and, optionally, critical. */
  readonly defaults: readonly number[];
}

/** No value passes this default, so what the check finds is only a note. */
const onlyNote = [Number.POSITIVE_INFINITY];

/** The metrics of `health`, keyed by option name. The config file uses `_` instead of `-`. */
export const thresholds = {
  memory: { description: 'memory in use, % of limit', unit: '%', worse: 'more', defaults: [80, 95] },
  disk: { description: 'MB free above the disk limit', unit: 'MB', worse: 'less', defaults: [1024, 128] },
  'file-descriptors': { description: 'file descriptors in use', unit: '%', worse: 'more', defaults: [80, 95] },
  'queue-length': { description: 'messages in a queue', unit: '', worse: 'more', defaults: [1000] },
  unacknowledged: { description: "a queue's unacknowledged messages", unit: '', worse: 'more', defaults: [1000] },
  unroutable: { description: 'unroutable messages/s', unit: '/s', worse: 'more', defaults: onlyNote },
  dropped: { description: 'messages that a queue dropped in 5 minutes', unit: '', worse: 'more', defaults: onlyNote },
  unconsumed: {
    description: 'messages in a growing queue without consumers',
    unit: '',
    worse: 'more',
    defaults: onlyNote,
  },
  stalled: {
    description: 'messages in a queue whose consumers acknowledge none',
    unit: '',
    worse: 'more',
    defaults: onlyNote,
  },
  requeued: { description: 'messages in a queue with a requeue loop', unit: '', worse: 'more', defaults: onlyNote },
  hoarded: {
    description: 'messages that one consumer holds while others idle',
    unit: '',
    worse: 'more',
    defaults: onlyNote,
  },
  'channel-limit': {
    description: "a connection's channels, % of its limit",
    unit: '%',
    worse: 'more',
    defaults: onlyNote,
  },
  'connection-churn': { description: 'new connections/s on a node', unit: '/s', worse: 'more', defaults: [100] },
  'channel-churn': { description: 'new channels/s on a node', unit: '/s', worse: 'more', defaults: [100] },
  certificates: { description: 'days until a certificate expires', unit: 'days', worse: 'less', defaults: [30, 7] },
  clock: { description: 'clock skew in seconds', unit: 's', worse: 'more', defaults: [2, 60] },
} as const satisfies Readonly<Record<string, HealthMetric>>;

export type ThresholdName = keyof typeof thresholds;
export const thresholdNames = Object.keys(thresholds) as readonly ThresholdName[];

export const defaultText = (name: ThresholdName): string =>
  thresholds[name].defaults === onlyNote ? 'only a note' : thresholds[name].defaults.join(',');

/** A configured threshold: `[80]`, `[80, 95]`, or `[]` for off. */
export type ThresholdValues = readonly number[];

/** How the values of each unit are read, and what an error says about them. */
const notations = {
  '%': { parse: parsePercentage, expected: 'a percentage such as 80%' },
  MB: { parse: (text: string) => parseSize(text, 1e6), expected: 'a size such as 2GB or 500 (MB)' },
  days: { parse: (text: string) => parseDuration(text, 'day'), expected: 'a duration such as 4w or 30 (days)' },
  s: { parse: (text: string) => parseDuration(text, 'second'), expected: 'a duration such as 500ms or 2 (seconds)' },
  '/s': { parse: (text: string) => parseNumber(text.replace(/\/s$/, '')), expected: 'a rate such as 100/s' },
  '': { parse: parseNumber, expected: 'a number' },
};

/** Parses `80`, `80%,95%`, `2GB` or `off` to numbers in the metric's unit. Returns undefined for invalid or ambiguous text. */
export function parseThreshold(name: ThresholdName, text: string): ThresholdValues | undefined {
  if (text === 'off') return [];
  const { unit } = thresholds[name];
  // `5,000` and `1,5GB` may each be one number, and the `3m` of a certificate may be months.
  if (/\d,0\d\d|^\d+,\d+ ?[a-z]/i.test(text) || (unit === 'days' && /\d ?m\b/.test(text))) return undefined;
  const numbers = text.split(',').map((part) => notations[unit].parse(part.trim()));
  return numbers.every((number) => number !== undefined) ? numbers : undefined;
}

/** The message for text that `parseThreshold` refuses, without its subject. */
export const thresholdSyntax = (name: ThresholdName, text: string): string =>
  `takes ${notations[thresholds[name].unit].expected}, two of them with a comma, or off, not "${text}"`;

/** Returns why a threshold is invalid, or undefined if it is valid. */
export function findThresholdProblem(
  name: ThresholdName,
  [warning, critical, ...rest]: ThresholdValues,
): string | undefined {
  if (rest.length > 0) return `${name} takes at most two values: warning and critical`;
  if (warning === undefined || critical === undefined || !isWorse(name, warning, critical)) return undefined;
  const direction = thresholds[name].worse === 'more' ? 'above' : 'below';
  return `the warning value of ${name} (${warning}) must not be ${direction} the critical value (${critical})`;
}

/**
 * If only the warning is set, the critical value keeps its default. If the warning is beyond that default, both get the
 * warning's value.
 */
export function resolveThreshold(name: ThresholdName, configured: ThresholdValues | undefined): Threshold {
  const defaults: ThresholdValues = thresholds[name].defaults;
  if (configured !== undefined && configured.length === 0) return { warning: undefined, critical: undefined };
  const [warning, critical] = configured ?? defaults;
  const effectiveCritical = critical ?? defaults[1];
  if (effectiveCritical === undefined || warning === undefined || !isWorse(name, warning, effectiveCritical))
    return { warning, critical: effectiveCritical };
  return { warning, critical: warning };
}

/** Whether the first value is worse than the second. */
export const isWorse = (name: ThresholdName, value: number, other: number): boolean =>
  thresholds[name].worse === 'more' ? value > other : value < other;
