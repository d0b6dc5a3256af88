import { UsageError } from '../errors.js';
import { parsedOption, rabbitctlOnly, withDefault } from './input.js';

/** A duration option, parsed to ms: `90` (seconds), `500ms`, `90s`, `15m`, `1h`, `7d`. */
export function duration<T extends number | undefined>(description: string, defaultMs: T) {
  return rabbitctlOnly(
    withDefault(
      parsedOption(description, (word: string, name: string): number => {
        const [, number, unit = 's'] = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)?$/.exec(word) ?? [];
        const ms = Number(number) * (msPerUnit[unit] ?? 0);
        if (number !== undefined && ms > 0) return ms;
        throw new UsageError(`--${name} takes a duration such as 90, 90s, 15m or 1h, not "${word}"`);
      }),
      defaultMs,
    ),
  );
}

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
