import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { seriesOf } from '../../versions/capabilities.ts';
import {
  checkUpgradePath,
  isUntestedHop,
  type PathFacts,
  type PathVerdict,
  pathWarnings,
} from '../../versions/upgrade-path.ts';
import { finding } from './findings.ts';

export interface Hop {
  readonly from: string;
  readonly to: string;
}

/** Judges each hop, or only the downgrade if the `highest` running version is newer than the last hop's target. */
export function judgePath(highest: string, hops: readonly Hop[], facts: PathFacts) {
  const last = { from: highest, to: hops.at(-1)?.to ?? highest };
  const isDowngrade = checkUpgradePath(last.from, last.to, facts).kind === 'downgrade';
  return (isDowngrade ? [last] : hops).map(({ from, to }) => {
    const verdict = checkUpgradePath(from, to, facts);
    const blocker = verdict.kind === 'legal' ? undefined : finding('blocker', `${from} → ${to} ${reason(verdict, to)}`);
    const warnings = pathWarnings(from, to, facts.fullStop).map((text) => finding('warning', text));
    const isUntested = blocker === undefined && isUntestedHop(from, to);
    const untested = isUntested ? finding('warning', untestedText(from, to)) : undefined;
    return { to, verdict, blocker, untested, warnings };
  });
}

export const untestedText = (from: string, to: string): string =>
  `rabbitctl has never been tested with the hop ${seriesOf(from)} → ${seriesOf(to)}`;

/** An operator who accepts an unsupported path also accepts an unknown or untested one. */
export const unknownSeriesOverride = ({ overrides }: RunOptions) =>
  overrides.includes('unsupported-path') ? 'unsupported-path' : 'unknown-series';

function reason(verdict: PathVerdict, to: string): string {
  if (verdict.kind === 'illegal') return `is not supported: ${verdict.reason}`;
  if (verdict.kind === 'downgrade') return 'is a downgrade, which RabbitMQ does not support';
  return `is unknown: this version of rabbitctl does not know RabbitMQ ${seriesOf(to)}`;
}
