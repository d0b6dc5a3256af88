import { isWorse, type ThresholdName, thresholds } from '../config/health-thresholds.js';
import type { Level, Limits } from './finding.js';

/** Returns the level of a value. It must pass the threshold: 80 % of memory is still ok with a threshold of 80. */
export function judge(name: ThresholdName, value: number | undefined, limits: Limits): Level {
  const { warning, critical } = limits[name];
  const passes = (limit: number | undefined) =>
    limit !== undefined && value !== undefined && isWorse(name, value, limit);
  if (passes(critical)) return 'critical';
  return passes(warning) ? 'warning' : 'ok';
}

/** Describes the threshold that was passed: `more than 80 %`. */
export function passed(name: ThresholdName, level: Exclude<Level, 'ok'>, limits: Limits): string {
  const { worse, unit } = thresholds[name];
  const limit = limits[name][level] ?? 0;
  const after = unit === '' ? '' : unit === '/s' ? ' a second' : ` ${unit}`;
  return `${worse === 'more' ? 'more' : 'less'} than ${inGroups(limit)}${after}`;
}

/** `12,034`. */
export const inGroups = (value: number): string => value.toLocaleString('en-US', { maximumFractionDigits: 1 });
