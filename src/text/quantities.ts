// Reads durations, sizes, percentages and versions as people type them. Each parser returns undefined for other text.

const decimal = String.raw`\d+(?:\.\d+)?`;

/** Milliseconds in each unit that a bare number may stand for. */
export const msPer = { millisecond: 1, second: 1000, minute: 60_000, hour: 3_600_000, day: 86_400_000 } as const;

const timeUnits: ReadonlyMap<string, number> = new Map(
  Object.entries({
    ms: msPer.millisecond,
    's sec secs second seconds': msPer.second,
    'm min mins minute minutes': msPer.minute,
    'h hr hrs hour hours': msPer.hour,
    'd day days': msPer.day,
    'w week weeks': 7 * msPer.day,
  }).flatMap(([names, ms]) => names.split(' ').map((name) => [name, ms] as const)),
);

/** Parses `90`, `500ms`, `5 min` or `1h30m` to a number of `unit`, which is also the unit of a bare number. */
export function parseDuration(text: string, unit: keyof typeof msPer): number | undefined {
  const parts = [...text.matchAll(new RegExp(`(${decimal}) ?([a-z]+) ?`, 'gy'))];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return parseNumber(text);
  let [ms, previous] = [0, Number.POSITIVE_INFINITY];
  for (const [, amount, name = ''] of parts) {
    const factor = timeUnits.get(name);
    // In `1m2d`, m would mean months.
    if (factor === undefined || factor >= previous) return undefined;
    ms += Number(amount) * factor;
    previous = factor;
  }
  return rounded(ms / msPer[unit]);
}

/**
 * Parses `2GB`, `2G` (powers of 1000), `2GiB` or `2Gi` (powers of 1024), in any case, to a number of units of
 * `unitBytes`. A bare number is already in that unit.
 */
export function parseSize(text: string, unitBytes = 1): number | undefined {
  const match = new RegExp(`^(${decimal}) ?(?:([kmgt])(i?)b?|b)$`).exec(text.toLowerCase());
  if (match === null) return parseNumber(text);
  const [, amount, prefix = ' ', binary] = match;
  return rounded(Math.round(Number(amount) * (binary ? 1024 : 1000) ** ' kmgt'.indexOf(prefix)) / unitBytes);
}

/** `12 MB`, in millions of bytes. Rounds up; round free space down, so that a shortage shows. */
export const megabytes = (bytes: number, round = Math.ceil): string => `${round(bytes / 1e6)} MB`;

/** Parses `80%` or `80` to 80. */
export const parsePercentage = (text: string): number | undefined => parseNumber(text.replace(/ ?%$/, ''));

/** Parses a number without a sign or an exponent. */
export const parseNumber = (text: string): number | undefined =>
  new RegExp(`^${decimal}$`).test(text) ? rounded(Number(text)) : undefined;

/** Drops the `v` of a release tag such as `v4.2.5`. Other text stays, because a package may have any version. */
export const plainVersion = (text: string): string => text.replace(/^v(?=\d)/i, '');

/** Removes the error of binary fractions: 1.1 hours are 3960 seconds, not 3960.0000000000005. */
export function rounded(value: number): number | undefined {
  if (!Number.isFinite(value)) return undefined;
  return Number.isInteger(value) ? value : Number(value.toPrecision(15));
}

/** Guesses what ambiguous text means, for a suggestion: `5,000` is 5000, `1,5h` is 1.5h, and `5M` is 5m. */
export function likelyMeaning(text: string): string {
  const hasThousands = /^[1-9]\d{0,2}([,_' ]\d{3})+(?![\d,])/.test(text);
  const digits = hasThousands ? text.replace(/[,_' ](?=\d)/g, '') : text.replace(/^(\d+),(?=\d)/, '$1.');
  return digits.trim().replace(/(?<=\d ?)[A-Za-z]+/g, (unit) => (/[bi]$/i.test(unit) ? unit : unit.toLowerCase()));
}
