import { CliError } from '../errors.js';
import type { Console } from './console.js';
import type { RecordedRun } from './journal.js';
import { isDead, type LockRecord, thisOwner } from './lock-record.js';
import { openParties } from './open-parties.js';
import { mayBeStopped } from './run-kind.js';
import { stoppedMachine } from './stopping/stopped-machine.js';

/**
 * What `resume` and `abort` need to have a run: nothing more (`ours`), or `--take-over`. `gone`: it has ended elsewhere, or
 * somebody removed its lock. `status` offers its commands by this, and `resume` obeys it.
 */
export type Claim = 'ours' | 'take-over' | 'gone';

/** By the lock in the cluster where there is one. */
export const claimOnHeld = (held: LockRecord, recorded: RecordedRun | undefined): Claim =>
  isOurs(held, recorded) ? 'ours' : 'take-over';

/** Of a run that this machine remembers as not ended, and whose cluster shows no lock. Throws what opening the cluster throws. */
export async function claimWithoutLock(console: Console, recorded: RecordedRun): Promise<Claim> {
  const { kind } = recorded.plan.options;
  // A stopped cluster shows no lock. What tells of its stop is a record on each machine, which goes when the cluster is started.
  if (kind === 'stop-cluster') return (await isRecordGone(console, recorded)) ? 'gone' : 'ours';
  return mayBeStopped(kind) || wasLettingGo(recorded) ? 'ours' : 'gone';
}

/** The process that had the run last ran on this machine, for this user or with a journal here, and has ended. */
function isOurs({ owner, paused }: LockRecord, recorded: RecordedRun | undefined): boolean {
  const { host, user } = thisOwner();
  if (owner.host !== host || !(paused || isDead(owner.pid))) return false;
  return recorded !== undefined || (owner.user === user && isDead(owner.pid));
}

/** The lock is removed before the journal ends: a process that died in between has only that left to do. */
function wasLettingGo({ events }: RecordedRun): boolean {
  const last = events.findLast(({ event }) => event === 'state');
  return last?.event === 'state' && (last.state === 'release' || last.state === 'guest');
}

/** Every machine answers, and none has the record of this stop any more. */
async function isRecordGone({ cluster }: Console, { run, plan, events }: RecordedRun): Promise<boolean> {
  const hasRemembered = events.some((event) => event.event === 'state-done' && event.state === 'remember');
  if (!hasRemembered) return false;
  const { members } = await openParties(cluster, plan.options);
  try {
    const machines = await Promise.all(members.map(stoppedMachine));
    return machines.every(({ record }) => record?.run !== run);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return false;
  }
}
