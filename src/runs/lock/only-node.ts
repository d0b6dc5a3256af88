// A cluster of one node stores its lock in the node that the run stops. While that node is down, the journal stands in.

import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { type LockRecord, lockParameter, parentParameters, thisOwner } from '../../cluster/stored-runs/lock-record.ts';
import { hasParts, mayStopLockNode } from '../../cluster/stored-runs/run-kind.ts';
import { isFullName } from '../../config/addresses.ts';
import { ifUnreachable } from '../reach/unreachable.ts';
import { isFinished, type RecordedRun, recordedRuns, withProgress } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { liveHolder } from './machine-lock.ts';
import type { ClusterLock } from './run-lock.ts';

const stopsOnlyNode = ({ members, options }: Plan): boolean => members.length === 1 && mayStopLockNode(options.kind);

/** If a run of this machine has left the only node down, returns a view of the cluster with its member and its locks. */
export async function withStoppedNode(cluster: Cluster, stateDirectory: string, now: number): Promise<Cluster> {
  const given = cluster.nodes.map(({ name }) => name).filter(isFullName);
  const runs = recordedRuns(stateDirectory).filter(({ plan }) => {
    const isOfCluster = given.length === 0 ? plan.cluster === cluster.name : given.join() === plan.members.join();
    return isOfCluster && stopsOnlyNode(plan);
  });
  const last = runs.findLast(({ plan }) => !hasParts(plan.options.kind));
  if (last === undefined || isFinished(last)) return cluster;
  if (withProgress(last.plan, last, undefined).nodes[0]?.standing !== 'half-way') return cluster;
  if (await memberNames(cluster.api).catch(ifUnreachable(undefined))) return cluster;

  const { members, options } = last.plan;
  const pid = liveHolder(stateDirectory, cluster.name, members);
  const locks = new Map([[lockParameter, lockOf(last, pid, now)]]);
  const whole = runs.find(({ run }) => run === options.partOf?.run);
  if (whole !== undefined) locks.set(parentParameters.lock, lockOf(whole, pid, now));
  return {
    name: cluster.name,
    nodes: cluster.nodes,
    api: cluster.api,
    writeGate: cluster.writeGate,
    journaledLocks: locks,
    version: () => cluster.version(),
    target: () => cluster.target(),
    answering: () => cluster.answering(),
    members: () => cluster.named(members),
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
}

/** `pid` is the process that still works on the run. */
function lockOf({ run, plan, events }: RecordedRun, pid: number | undefined, now: number): LockRecord {
  const { kind, partOf } = plan.options;
  return {
    run,
    kind,
    ...(partOf !== undefined && { partOf }),
    members: plan.members,
    owner: { ...thisOwner(), pid: pid ?? 0 },
    started: events[0]?.time ?? '',
    beat: 0,
    heartbeat: pid === undefined ? (events.at(-1)?.time ?? '') : new Date(now).toISOString(),
    paused: pid === undefined,
  };
}

/** Lets a run work on the only node while that is down. A resumed run takes the lock as soon as the node answers. */
export function lockOfOnlyNode(lock: ClusterLock, cluster: Cluster, plan: Plan, run: string): ClusterLock {
  if (!stopsOnlyNode(plan)) return lock;
  let isTaken = cluster.journaledLocks === undefined;
  let mayBeDown = !isTaken;
  let taking: Promise<void> | undefined;
  const takeBack = async () => {
    const held = await lock.read();
    // Another machine may have ended the run, or taken it over, while the node was up. `check` throws that.
    if (held?.run !== run || !(held.paused || held.owner.host === thisOwner().host)) return lock.check();
    await lock.take(plan);
    isTaken = true;
  };
  const own = async () => {
    if (isTaken) return;
    taking ??= takeBack().finally(() => {
      taking = undefined;
    });
    await taking;
  };
  const unlessDown = (error: unknown) => {
    if (!mayBeDown) throw error;
    return ifUnreachable(undefined)(error);
  };
  return {
    read: () => lock.read(),
    take: (taken, from) => (isTaken ? lock.take(taken, from) : own().catch(unlessDown)),
    announce: async (node, state) => {
      await own().catch(unlessDown);
      if (!isTaken) return undefined;
      mayBeDown = node !== undefined;
      return lock.announce(node, state);
    },
    noteUp: (node) => lock.noteUp(node),
    check: () =>
      own()
        .then(() => lock.check())
        .catch(unlessDown),
    // The journal has the pause, so a node that is down need not store it.
    pause: () =>
      own()
        .then(() => lock.pause())
        .catch(unlessDown),
    release: () => own().then(() => lock.release()),
    drop: () => lock.drop(),
  };
}
