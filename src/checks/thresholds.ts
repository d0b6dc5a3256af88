import { isWorse, type Threshold, type ThresholdName, thresholds } from '../config/health-thresholds.js';
import type { Level } from './finding.js';

/** The thresholds of all metrics. */
export type Thresholds = Readonly<Record<ThresholdName, Threshold>>;

/** Returns the level of a value. It must pass the threshold: 80 % of memory is still ok with a threshold of 80. */
export function levelOf(name: ThresholdName, value: number | undefined, limits: Thresholds): Level {
  const { warning, critical } = limits[name];
  const passes = (limit: number | undefined) =>
    limit !== undefined && value !== undefined && isWorse(name, value, limit);
  if (passes(critical)) return 'critical';
  return passes(warning) ? 'warning' : 'ok';
}

/** Describes the threshold that was passed: `more than 80 %`. */
export function thresholdText(name: ThresholdName, level: Exclude<Level, 'ok'>, limits: Thresholds): string {
  const { worse, unit } = thresholds[name];
  const limit = limits[name][level] ?? 0;
  const after = unit === '' ? '' : unit === '/s' ? ' a second' : ` ${unit}`;
  return `${worse === 'more' ? 'more' : 'less'} than ${formatNumber(limit)}${after}`;
}

/** `12,034`. */
export const formatNumber = (value: number): string => value.toLocaleString('en-US', { maximumFractionDigits: 1 });
