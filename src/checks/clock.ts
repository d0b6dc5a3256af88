import { CheckFailed } from '../errors.js';
import type { Host } from '../ssh/host.js';
import { type Diagnosis, ok, warning } from './diagnosis.js';
import {
  formatNumber,
  type HealthFinding,
  levelOf,
  type NotChecked,
  type Outcome,
  outcome,
  thresholdText,
} from './finding.js';
import { askEach } from './node-queries.js';
import type { Snapshot } from './snapshot.js';

/** Checks clock skew over SSH, because the HTTP API does not report the time. */
export async function checkClocks({ nodes, limits, apiOnly }: Snapshot): Promise<Outcome> {
  if (limits.clock.warning === undefined) return outcome([]);
  if (apiOnly) return outcome([], [{ check: 'clock', reason: 'this check needs SSH, which --api-only forbids' }]);
  const { found: offsets, unchecked } = await askEach(nodes, async ({ name, node }) => [
    { node: name, ...(await clockOffset(node.host)) },
  ]);
  const notChecked = unchecked.map(
    ({ node, error }): NotChecked => ({ check: 'clock', node: node.name, reason: error.message }),
  );
  const median = lowerMedian(offsets.map(({ offset }) => offset));
  const found = offsets.flatMap(({ node, offset, within }): readonly HealthFinding[] => {
    const skew = skewOf(offset - median, within);
    const level = levelOf('clock', skew, limits);
    if (level === 'ok') return [];
    const direction = offset > median ? 'ahead of' : 'behind';
    return [
      {
        ...{ check: 'clock', level, node, value: Math.round(skew * 10) / 10 },
        message: `its clock is ${formatNumber(skew)} s ${direction} the other nodes (${thresholdText('clock', level, limits)})`,
        advice: 'Synchronise it with NTP (timedatectl, chronyc tracking): certificates, tokens and logs depend on it.',
      },
    ];
  });
  return outcome(found, notChecked);
}

/** Returns the lower median, so that with two nodes one is the reference for the other. */
function lowerMedian(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
}

/** Compares one machine's clock with the local clock. */
export function checkMachineClock(offset: ClockOffset | undefined): readonly Diagnosis[] {
  if (offset === undefined) return [];
  const skew = skewOf(offset.offset, offset.within);
  const message =
    skew < 1
      ? 'matches this machine'
      : `${skew.toFixed(1)} s ${offset.offset > 0 ? 'ahead of' : 'behind'} this machine`;
  return [
    skew < 5
      ? ok('clock', message)
      : warning('clock', message, 'Check both clocks (timedatectl): certificates and tokens depend on them.'),
  ];
}

/** Subtracts the uncertainty caused by network latency. */
const skewOf = (offset: number, uncertainty: number): number => Math.max(0, Math.abs(offset) - uncertainty);

/** How far another machine's clock is ahead of this one's. */
export interface ClockOffset {
  /** In seconds; negative if the remote clock is behind. */
  readonly offset: number;
  /** Error margin in seconds, due to network latency. */
  readonly within: number;
}

/** Measures a machine's clock offset. Throws CheckFailed if `date` prints no time, and the errors of Host.run. */
export async function clockOffset(host: Host): Promise<ClockOffset> {
  let startedAt = Date.now();
  const onStart = () => {
    startedAt = Date.now();
  };
  const { stdout, code } = await host.run(['date', '+%s.%N'], { deadline: 10_000, onStart });
  const endedAt = Date.now();
  // BusyBox does not support nanoseconds.
  const seconds = Number(stdout.trim().replace(/\.%?N?$/, ''));
  if (code !== 0 || stdout.trim() === '' || Number.isNaN(seconds)) {
    throw new CheckFailed(`date on ${host.name} did not print a valid time`);
  }
  return { offset: seconds - (startedAt + endedAt) / 2000, within: (endedAt - startedAt) / 2000 };
}
