// What a migration demands of the members before a step that cannot be undone.

import { joinNames } from '../../checks/finding.ts';
import { readMemberStates } from '../../cluster/member-states.ts';
import { mayRunApart } from '../../cluster/other-sides.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import type { MigrationRun } from './migration-run.ts';

type Fault = 'split' | 'missing' | 'alarmed';

/** A member keeps a step from being safe, or from advancing. The runner adds the remedy for a missing or split one. */
export class MemberFault extends CheckFailed {
  readonly fault: Fault | 'unknown';
  readonly nodes: readonly string[];

  constructor(fault: Fault | 'unknown', nodes: readonly string[] = []) {
    const names = joinNames(nodes);
    const problem = {
      split: `a partition has split the cluster at ${names}`,
      missing: `the cluster lacks ${names}`,
      alarmed: `an alarm on ${names} keeps messages from moving`,
      unknown: 'the HTTP API does not show which nodes are running',
    }[fault];
    super(problem, fault === 'missing' || fault === 'split' ? {} : { hint: `Check: ${commandToType('health')}` });
    this.fault = fault;
    this.nodes = nodes;
  }
}

export const anyFault: readonly Fault[] = ['split', 'missing', 'alarmed'];

/** Returns the first of these faults that the cluster has. Unknown members count as missing. */
export async function findFault(
  { api, engine }: MigrationRun,
  faults: readonly Fault[] = ['split', 'missing'],
): Promise<MemberFault | undefined> {
  const states = await readMemberStates(api, { signal: engine.signal });
  if (states === undefined) return faults.includes('missing') ? new MemberFault('unknown') : undefined;
  const fault = faults.find((one) => states[one]?.length);
  // A node that is cut off misses all others. The fault stands, but the majority names it better.
  const missing = fault === 'missing' ? (await engine.memberWatch.look())?.missing : undefined;
  return fault && new MemberFault(fault, missing?.length ? missing : states[fault]);
}

/** Throws MemberFault. */
export async function demandMembers(run: MigrationRun, faults?: readonly Fault[]): Promise<void> {
  const fault = await findFault(run, faults);
  if (fault !== undefined) throw fault;
}

/** The statistics show a partition up to this many ms after the network has returned. */
const splitLagMs = 11_000;

/** Waits until `find` finds no fault. Throws TimedOut, and MemberFault for a partition, which no wait ends. */
export async function awaitMembers(run: MigrationRun, find = findFault): Promise<void> {
  const { clock } = run.engine;
  let trustedFrom = 0;
  const ask = async () => {
    const found = await find(run);
    if (found?.fault === 'split') throw found;
    if (found === undefined) return clock.now() >= trustedFrom || 'a member has just returned';
    trustedFrom = clock.now() + splitLagMs;
    const hint = `The run could lose messages if it continued now. To let clients connect in the meantime: ${run.command('abort')}`;
    return { reason: found.message, hint, left: 1 };
  };
  await run.wait(ask, { every: 1000 });
}

/** Like `findFault`, but passes over the missing members that cannot undo a change. */
export async function findOtherSide(run: MigrationRun): Promise<MemberFault | undefined> {
  const found = await findFault(run);
  if (found?.fault !== 'missing') return found;
  return (await mayRunApart(run.engine.cluster, found.nodes)).length === 0 ? undefined : found;
}
