import { readStoppedMachine } from '../../checks/survey/stopped-machine.js';
import { isDead, type LockRecord, thisOwner } from '../../cluster/runs/lock-record.js';
import { mayBeStopped } from '../../cluster/runs/run-kind.js';
import { CliError } from '../../errors.js';
import type { RunConsole } from '../engine/engine.js';
import { openRunNodes } from '../nodes/open-run-nodes.js';
import type { Claim } from '../progress/status-text.js';
import type { RecordedRun } from '../records/journal.js';

/** Returns the claim on a run that holds the cluster lock. */
export const claimWithLock = (held: LockRecord, recorded: RecordedRun | undefined): Claim =>
  isOwnRun(held, recorded) ? 'ours' : 'take-over';

/** Returns the claim on a run that is unfinished locally but has no cluster lock. Throws if opening the cluster fails. */
export async function claimWithoutLock(console: RunConsole, recorded: RecordedRun): Promise<Claim> {
  const { kind } = recorded.plan.options;
  if (console.cluster.awaitsInstall) return 'ours';
  // A stopped cluster cannot show a lock. Instead, each machine has a stop record, which starting the cluster removes.
  if (kind === 'stop-cluster') return (await isRecordGone(console, recorded)) ? 'gone' : 'ours';
  return mayBeStopped(kind) || wasReleasingLock(recorded) ? 'ours' : 'gone';
}

/** True if the run's last process ran on this machine, as this user or with a local journal, and has ended. */
function isOwnRun({ owner, paused }: LockRecord, recorded: RecordedRun | undefined): boolean {
  const { host, user } = thisOwner();
  if (owner.host !== host || !(paused || isDead(owner.pid))) return false;
  return recorded !== undefined || (owner.user === user && isDead(owner.pid));
}

/** The lock is removed before the journal ends. If the process died in between, only the journal remains to be finished. */
function wasReleasingLock({ events }: RecordedRun): boolean {
  const last = events.findLast(({ event }) => event === 'state');
  return last?.event === 'state' && (last.state === 'release' || last.state === 'guest');
}

/** True if every machine answers and none still has the record of this stop. */
async function isRecordGone({ cluster }: RunConsole, { run, plan, events }: RecordedRun): Promise<boolean> {
  const hasWrittenRecord = events.some((event) => event.event === 'state-done' && event.state === 'remember');
  if (!hasWrittenRecord) return false;
  const { members } = await openRunNodes(cluster, plan.options);
  try {
    const machines = await Promise.all(members.map(readStoppedMachine));
    return machines.every(({ record }) => record?.run !== run);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return false;
  }
}
