import { CheckFailed } from '../../errors.ts';
import type { Host } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { containerOfNode } from '../../text/advice.ts';
import { type DoctorItem, ok, warning } from '../doctor-item.ts';
import { askEach } from '../facts/node-queries.ts';
import { silenceOfMachine } from '../facts/silent-nodes.ts';
import { type NodeAnswers, rowOf, type Snapshot } from '../facts/snapshot.ts';
import {
  formatNumber,
  type HealthFinding,
  levelOf,
  type NotChecked,
  type Outcome,
  outcome,
  thresholdText,
} from '../finding.ts';

/** Checks clock skew over SSH, because the HTTP API does not report the time. */
export async function checkClocks({ nodes, limits, apiOnly }: Snapshot): Promise<Outcome> {
  if (limits.clock.warning === undefined) return outcome([]);
  const access = nodes.some(({ name }) => containerOfNode(name)) ? 'exec' : 'SSH';
  if (apiOnly) return outcome([], [{ check: 'clock', reason: `this check needs ${access}, which --api-only forbids` }]);
  const { found: offsets, unchecked } = await askEach(nodes, async (member) => {
    const silence = await silenceOfMachine(member.node, member, 3000);
    if (silence !== undefined) throw silence;
    return [{ node: member.name, ...(await readMachineOnce(member, nodes)) }];
  });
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
        check: 'clock',
        level,
        node,
        value: Math.round(skew * 10) / 10,
        problem: `its clock is ${formatNumber(skew)} s ${direction} the other nodes (${thresholdText('clock', level, limits)})`,
        advice: `Synchronise ${containerOfNode(node) ? 'the machine of its container with NTP' : 'it with NTP (timedatectl, chronyc tracking)'}: certificates, tokens and logs depend on it.`,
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
export function checkMachineClock(offset: ClockOffset | undefined): readonly DoctorItem[] {
  if (offset === undefined) return [];
  const skew = skewOf(offset.offset, offset.within);
  const problem =
    skew < 1
      ? 'matches this machine'
      : `${skew.toFixed(1)} s ${offset.offset > 0 ? 'ahead of' : 'behind'} this machine`;
  return [
    skew < 5
      ? ok('clock', problem)
      : warning('clock', problem, 'Check both clocks: certificates and tokens depend on them.'),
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

/** The shell script that prints the memory limits of a process. */
export const limitScript = script('checks/machine/scripts/memory-limit.sh');

const readings = new WeakMap<NodeAnswers, ReturnType<typeof clockOffset>>();

/** Reads a node's clock and, in `rest`, its memory limits. Both checks share one command, because each costs a login or an exec. */
export function readMachineOnce(member: NodeAnswers, nodes: readonly NodeAnswers[]): ReturnType<typeof clockOffset> {
  const pid = String(rowOf(member.name, nodes)?.os_pid);
  // Messages name a script by its first argument.
  const argv = ['sh', '-c', `shift\ndate +%s.%N || exit\n(${limitScript})\nexit 0`, 'rabbitctl', 'date', pid, '/proc'];
  return readings.getOrInsertComputed(member, () => clockOffset(member.node.host, argv));
}

/** Measures a machine's clock offset, from the first line that `argv` prints. Throws CheckFailed if `date` prints no time, and the errors of Host.run. */
export async function clockOffset(
  host: Host,
  argv = ['date', '+%s.%N'],
): Promise<ClockOffset & { readonly rest: string }> {
  let startedAt = Date.now();
  const onStart = () => {
    startedAt = Date.now();
  };
  const { stdout, code } = await host.run(argv, { deadline: 10_000, onStart });
  const endedAt = Date.now();
  const [time = '', ...rest] = stdout.trim().split('\n');
  // BusyBox does not support nanoseconds.
  const seconds = Number(time.replace(/\.%?N?$/, ''));
  if (code !== 0 || time === '' || Number.isNaN(seconds)) {
    throw new CheckFailed(`date on ${host.name} did not print a valid time`);
  }
  return {
    offset: seconds - (startedAt + endedAt) / 2000,
    within: (endedAt - startedAt) / 2000,
    rest: rest.join('\n'),
  };
}
