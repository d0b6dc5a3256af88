// A move holds the cluster's lock only while it works. A pause leaves every message in a queue, so the move then steps
// aside, and keeps out only another move from the same queue.

import { TagNeeded } from '../../api/errors.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { getGlobalParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import { listVhosts } from '../../api/vhosts.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import {
  clusterParameters,
  isDeadHere,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  moveParameter,
  parentParameters,
  placeOfLock,
  thisOwner,
} from '../../cluster/stored-runs/lock-record.ts';
import { getRecord, putRecord } from '../../cluster/stored-runs/packed-records.ts';
import { CheckFailed, Locked } from '../../errors.ts';
import type { Action } from '../../run-options/actions.ts';
import type { LockedRun, LockKind } from '../../runs/lock/lock-kind.ts';
import { type LockSnapshot, readStoredPlan, rethrowWithStartHint } from '../../runs/lock/read-lock.ts';
import { lockedBy, RunLock } from '../../runs/lock/run-lock.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';
import type { MoveOptions, MovePlan } from './options.ts';
import {
  describePausedMove,
  type PausedMove,
  readPausedMove,
  readPausedMoves,
  writePausedMove,
} from './paused-moves.ts';

/** What the command line of `status`, `resume` or `abort` says about its move. */
interface Choice {
  readonly action?: Action;
  readonly run?: string | undefined;
  readonly vhost?: string | undefined;
  readonly takesOver?: boolean;
}

/** Finds the named move, else the one that has the lock, else a paused one. Only `status` guesses among several. */
export const lockOfOpenMove = ({ action = 'status', run, vhost, takesOver }: Choice = {}): LockKind => ({
  async read(cluster) {
    const { names, held } = await readLock(cluster);
    if (held?.kind === 'move-messages' && (run ?? held.run) === held.run) {
      if (vhost !== undefined && action !== 'status') await assertIsInVhost(cluster, held, vhost);
      return { names, held };
    }
    const all = (await readPausedMoves(cluster.api)).filter(({ lock }) => lockRecordOf(lock, names));
    if (all.length === 0 && run === undefined) return { names, held };
    const matching = all.filter(({ lock, plan }) =>
      run === undefined ? vhost === undefined || plan.options.move?.vhost === vhost : lock.run === run,
    );
    const own = matching.filter(({ lock }) => isOwn(lock));
    const paused = own.length > 0 && !takesOver ? own : matching;
    const latest = paused.at(-1) ?? (action === 'status' && run === undefined ? all.at(-1) : undefined);
    if (latest === undefined)
      throw new CheckFailed(
        run === undefined ? `vhost "${vhost}" has no open move` : `no open move has the id ${run}`,
        {
          hint: `To see the open ones: ${commandToType('move-messages', ['status'])}`,
        },
      );
    if (action !== 'status' && paused.length > 1)
      throw new CheckFailed('several moves are paused, so name one', {
        hint: paused.map((move) => `${describePausedMove(move)}: ${commandFor(action, move)}`).join('\n'),
      });
    if (action !== 'status' && !takesOver && !isOwn(latest.lock)) throw pausedError(latest);
    return { names, held: latest.lock };
  },
  readRival: readWorkingParent,
  readPlan: async (cluster, held) =>
    (await readPausedMove(cluster.api, held.run))?.plan ?? readStoredPlan(cluster, held),
  open: (locked) => new MoveLock(locked),
});

/** Throws Locked if the move that has the lock belongs to another virtual host. */
async function assertIsInVhost(cluster: Cluster, held: LockRecord, vhost: string): Promise<void> {
  const { options }: MovePlan = await readStoredPlan(cluster, held);
  if ((options.move?.vhost ?? vhost) !== vhost) throw lockedBy(held);
}

/** For `plan` and `run`. A run throws Locked if a paused move has the same source. */
export const lockOfNewMove = (action: Action, { vhost, source }: MoveOptions): LockKind => ({
  ...lockOfOpenMove(),
  read: readLock,
  async readRival(cluster) {
    const [names, paused] = await Promise.all([readMemberNames(cluster), readPausedMoves(cluster.api)]);
    const rival = paused.find(
      ({ lock, plan: { options } }) =>
        lockRecordOf(lock, names) && options.move?.vhost === vhost && options.move.source === source,
    );
    if (rival === undefined) return readWorkingParent(cluster);
    if (action === 'plan') return rival.lock;
    throw pausedError(rival);
  },
});

const commandFor = (action: Action, { lock }: PausedMove): string =>
  commandToType('move-messages', [action, lock.run], { 'take-over': !isOwn(lock) });

function pausedError(move: PausedMove): Locked {
  const { run, owner } = move.lock;
  return new Locked(`${describePausedMove(move)}. It belongs to ${owner.user} on ${owner.host}`, {
    hint: `To continue it: ${commandFor('resume', move)}\nTo end it: ${commandFor('abort', move)}`,
    details: { run, owner },
  });
}

class MoveLock extends RunLock {
  readonly #locked: LockedRun;

  constructor(locked: LockedRun) {
    const { cluster, members, record, clock } = locked;
    super(
      members.map(({ name }) => ({ name, node: cluster })),
      record,
      clock,
      { ...clusterParameters, progress: moveParameter },
    );
    this.#locked = locked;
  }

  override async take(plan: Plan, from?: string): Promise<void> {
    const {
      cluster,
      record: { run },
    } = this.#locked;
    const { api } = cluster;
    const parent = await readWorkingParent(cluster);
    if (parent !== undefined) throw lockedBy(parent);
    await super.take(plan, from);
    try {
      const paused = await readPausedMove(api, run);
      if (paused === undefined) return;
      if (paused.progress !== undefined) await putRecord(api, moveParameter, paused.progress);
      await writePausedMove(api, run, undefined);
    } catch (error) {
      this.drop();
      throw error;
    }
  }

  /** After a failure at any point, the lock or the paused entry still has the run. */
  override async pause(): Promise<void> {
    await super.pause();
    const {
      cluster: { api },
      plan,
      record: { run },
    } = this.#locked;
    const [lock, progress] = await Promise.all([this.read(), getRecord(api, moveParameter)]);
    if (lock?.run !== run) return;
    await writePausedMove(api, run, { lock, plan, progress });
    await this.release();
  }
}

/** Like `readClusterLock`, but also for a user without the tag monitoring. */
export async function readLock(cluster: Cluster, parameter = lockParameter): Promise<LockSnapshot> {
  const [value, names] = await Promise.all([
    getGlobalParameter(cluster.api, parameter),
    readMemberNames(cluster),
  ]).catch((error) => rethrowWithStartHint(cluster, error));
  return { names, held: lockRecordOf(value, names, placeOfLock(parameter)) };
}

/** Without the tag monitoring, only the state of a virtual host names the running members. */
export async function readMemberNames({ api }: { readonly api: ManagementApi }): Promise<readonly string[]> {
  try {
    return await memberNames(api);
  } catch (error) {
    if (!(error instanceof TagNeeded)) throw error;
    const [vhost] = await listVhosts(api);
    const names = Object.keys(asRecord(vhost?.cluster_state)).toSorted();
    if (names.length === 0) throw error;
    return names;
  }
}

async function readWorkingParent(cluster: Cluster): Promise<LockRecord | undefined> {
  const { held } = await readLock(cluster, parentParameters.lock);
  return held === undefined || held.paused || isDeadHere(held) ? undefined : held;
}

function isOwn({ owner }: LockRecord): boolean {
  const { user, host } = thisOwner();
  return owner.user === user && owner.host === host;
}
