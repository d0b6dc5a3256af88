import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseThreshold } from '../../src/config/health-thresholds.ts';
import { likelyMeaning, parseDuration, parsePercentage, parseSize, plainVersion } from '../../src/text/quantities.ts';

const seeded = { seed: 5672, numRuns: 500 };
const small = fc.nat(999);
const space = fc.constantFrom('', ' ');

it('a duration is the sum of its parts, without rounding errors', async () => {
  await fc.assert(
    fc.property(small, small, small, space, (h, m, s, gap) => {
      expect(parseDuration(`${h}h${gap}${m}${gap}min${s}s`, 'second')).toBe(h * 3600 + m * 60 + s);
      expect(parseDuration(`${h / 100}h`, 'second')).toBe(h * 36);
      expect(parseDuration(`${h}`, 'day')).toBe(h);
    }),
    seeded,
  );
});

it('a size has the factor of its unit, in any case', async () => {
  const units = fc.constantFrom(
    ...Object.entries({ B: 1, kB: 1e3, M: 1e6, GB: 1e9, KiB: 1024, Gi: 2 ** 30, TiB: 2 ** 40 }),
  );
  await fc.assert(
    fc.property(small, space, units, (amount, gap, [unit, factor]) => {
      for (const spelled of [unit, unit.toLowerCase(), unit.toUpperCase()])
        expect(parseSize(`${amount}${gap}${spelled}`)).toBe(amount * factor);
    }),
    seeded,
  );
});

it('any text gives a finite number that is not negative, or nothing', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'019.,-e %msGiB', '9'.repeat(400)), maxLength: 5 }), (text) => {
      const values = [parseDuration(text, 'second'), parseSize(text), parsePercentage(text)];
      expect(values.filter((value) => value !== undefined && !(value >= 0 && Number.isFinite(value)))).toEqual([]);
    }),
    seeded,
  );
});

it.each(['', 'm', '5M', '1m2d', '1h30', '1,5h', '1e3', '-5m', '5constructor'])('%j is no duration', (text) => {
  expect(parseDuration(text, 'second')).toBeUndefined();
});

it('a version loses only the v of a tag', async () => {
  await fc.assert(
    fc.property(small, fc.string(), (major, rest) => {
      const version = `${major}${rest}`;
      expect([`v${version}`, version, `vendor${version}`].map(plainVersion)).toEqual([
        version,
        version,
        `vendor${version}`,
      ]);
    }),
    seeded,
  );
});

it('a threshold is converted to the unit of its metric', async () => {
  await fc.assert(
    fc.property(small, small, (a, b) => {
      expect(parseThreshold('disk', `${a}GB,${b}MB`)).toEqual([a * 1000, b]);
      expect(parseThreshold('disk', `${a},${b}`)).toEqual([a, b]);
      expect(parseThreshold('memory', `${a}%, ${b}%`)).toEqual([a, b]);
      expect(parseThreshold('certificates', `${a}w,${b}d`)).toEqual([a * 7, b]);
      expect([parseThreshold('disk', `${a}%`), parseThreshold('certificates', `${a}m`)]).toEqual([
        undefined,
        undefined,
      ]);
    }),
    seeded,
  );
});

it('round thousands with a separator are refused, and the suggestion has none', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 1e6 }), (thousands) => {
      const text = (thousands * 1000).toLocaleString('en');
      expect([parseThreshold('disk', text), likelyMeaning(text)]).toEqual([undefined, `${thousands}000`]);
    }),
    seeded,
  );
});
