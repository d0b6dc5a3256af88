/** Formats a number in at most six characters: `12,034`, `123k`, `1.2M`; a dash if unknown. */
export function formatAmount(value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  const size = Math.abs(value);
  if (size < 99_999.5)
    return Math.round(value)
      .toString()
      .replace(/\B(?=(\d{3})+$)/g, ',');
  const [unit, divisor] = size < 999_500 ? ['k', 1e3] : size < 999.5e6 ? ['M', 1e6] : ['G', 1e9];
  const scaled = value / Number(divisor);
  return `${Math.abs(scaled) < 99.95 ? scaled.toFixed(1) : Math.round(scaled)}${unit}`;
}

/** Formats a rate per second, with one decimal for low rates. */
export const formatRate = (value: number | null | undefined): string =>
  value !== null && value !== undefined && value > 0 && value < 9.95 ? value.toFixed(1) : formatAmount(value);

/** `1.2 GiB`. */
export function formatBytes(value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  let size = value;
  let unit = 0;
  while (size >= 999.5 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${unit === 0 || size >= 99.95 ? Math.round(size) : size.toFixed(1)} ${units[unit]}`;
}

/** `34 %`. */
export const formatPercent = (value: number | null | undefined): string =>
  value === null || value === undefined ? '–' : `${Math.round(value)} %`;

/** Returns the usage as a percentage of the limit, or null if either is unknown. */
export const percentUsed = ({
  used,
  limit,
}: {
  readonly used: number | null;
  readonly limit: number | null;
}): number | null => (used === null || limit === null || limit <= 0 ? null : (used / limit) * 100);

/** Formats ms as `42s`, `8m`, `5h` or `12d`. */
export function formatAge(ms: number | null | undefined): string {
  if (ms === null || ms === undefined) return '–';
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 100) return `${seconds}s`;
  if (seconds < 100 * 60) return `${Math.floor(seconds / 60)}m`;
  return seconds < 100 * 3600 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86_400)}d`;
}

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
