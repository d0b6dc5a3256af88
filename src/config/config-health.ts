import type { ConfigSection } from './config-section.js';
import { findThresholdProblem, thresholdNames } from './health-thresholds.js';
import { type HealthValues, type PartialSettings, withOrigins } from './layer.js';

/** `health = { memory = 85, queue_length = [5000, 50000], disk = false, skip = ["clock"] }`, all of it optional. */
export function readHealthValues(section: ConfigSection | undefined, owner: string): PartialSettings<HealthValues> {
  if (section === undefined) return {};
  section.allow(...thresholdNames.map(toConfigKey), 'skip');
  const values = Object.fromEntries(
    thresholdNames.map((name) => {
      const numbers = section.numbers(toConfigKey(name));
      const problem = numbers && findThresholdProblem(name, numbers);
      if (problem !== undefined) throw section.error(toConfigKey(name), problem);
      return [name, numbers];
    }),
  );
  return withOrigins<HealthValues>((key) => section.origin(toConfigKey(key), owner), {
    ...values,
    skip: section.texts('skip'),
  });
}

/** Config keys use underscores instead of dashes. */
const toConfigKey = (name: string): string => name.replaceAll('-', '_');
