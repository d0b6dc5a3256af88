import { getGlobalParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import {
  besidePlanParameter,
  clusterParameters,
  isDeadHere,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  parentParameters,
  placeOfLock,
  planFields,
} from '../../cluster/stored-runs/lock-record.ts';
import { getRecord } from '../../cluster/stored-runs/packed-records.ts';
import { checkStored, filteredPlanVersion } from '../../cluster/stored-runs/stored-version.ts';
import { type CliError, Unavailable } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { discoverMembers } from '../reach/open-run-nodes.ts';
import { ifUnreachable, mayBeUnreachable } from '../reach/unreachable.ts';
import { currentPlan } from '../records/earlier-formats.ts';
import type { Plan } from '../records/plan.ts';

/** The cluster's members and its lock, if held. */
export interface LockSnapshot {
  readonly names: readonly string[];
  readonly held: LockRecord | undefined;
  /** Why a cluster that may be stopped has shown no lock. */
  readonly failure?: CliError;
}

/** Reads a lock from the cluster. Throws API errors. */
export async function readClusterLock(cluster: Cluster, parameters = clusterParameters): Promise<LockSnapshot> {
  if (cluster.awaitsInstall) return { names: cluster.nodes.map(({ name }) => name), held: undefined };
  if (cluster.journaledLocks !== undefined) {
    const names = (await cluster.members()).map(({ name }) => name);
    const held = await getGlobalParameter(cluster.api, parameters.lock).catch(
      ifUnreachable(cluster.journaledLocks.get(parameters.lock)),
    );
    return { names, held: lockRecordOf(held, names, placeOfLock(parameters.lock)) };
  }
  const [value, members] = await Promise.all([
    getGlobalParameter(cluster.api, parameters.lock),
    cluster.members(),
  ]).catch((error) => rethrowWithStartHint(cluster, error));
  const names = members.map(({ name }) => name);
  return { names, held: lockRecordOf(value, names, placeOfLock(parameters.lock)) };
}

/** Like `readClusterLock` for a cluster that may be stopped: reports no lock if no node answers. */
export async function readLockIfUp(cluster: Cluster): Promise<LockSnapshot> {
  const { names } = await discoverMembers(cluster);
  try {
    return { names, held: lockRecordOf(await getGlobalParameter(cluster.api, lockParameter), names) };
  } catch (failure) {
    if (!mayBeUnreachable(failure)) throw failure;
    return { names, held: undefined, failure };
  }
}

/** Returns the lock of a run that consists of other runs, paused or not. Throws API errors. */
export const readParentLock = async (cluster: Cluster): Promise<LockRecord | undefined> =>
  (await readClusterLock(cluster, parentParameters)).held;

/** Ignores a parent that is paused between its parts: another operation may be the remedy for its blocked part. */
export async function readWorkingParentLock(cluster: Cluster): Promise<LockRecord | undefined> {
  const held = await readParentLock(cluster);
  return held === undefined || held.paused || isDeadHere(held) ? undefined : held;
}

/** If all nodes are down, the lock cannot be read: adds a hint to start them. */
export function rethrowWithStartHint({ nodes }: Cluster, error: unknown): never {
  if (!(error instanceof Unavailable)) throw error;
  const { message, hint, node, reached } = error;
  const otherMember = nodes.length === 1 ? 'If another member is in service, name it with -n or --url.\n' : '';
  const startHint = `${otherMember}If all nodes are down, start them before you retry: ${commandToType('start-cluster')}`;
  throw new Unavailable(message, {
    hint: hint === undefined ? startHint : `${hint}\n${startHint}`,
    reached,
    cause: error,
    node,
  });
}

/**
 * Reads the plan from the cluster, for a process without the journal. If the owner died right after taking the lock, it
 * wrote no plan and changed nothing: the result then has no nodes, and only the lock needs removing. Throws
 * UnreadableRecord.
 */
export async function readStoredPlan(
  cluster: Cluster,
  held: LockRecord,
  parameters = clusterParameters,
): Promise<Plan> {
  const parameter = held.beside ? besidePlanParameter : parameters.plan;
  const stored = await getRecord(cluster.api, parameter);
  if (stored !== undefined && (asRecord(stored).run ?? held.run) === held.run) {
    const hint = 'Resume or abort the run on the machine that began it, which has its own copy.';
    const plan = checkStored<Plan>(stored, {
      origin: `global parameter ${parameter}`,
      fields: planFields,
      newest: filteredPlanVersion,
      hint,
    });
    return currentPlan(plan);
  }
  return {
    cluster: cluster.name,
    nodes: [],
    members: held.members,
    options: {
      kind: held.kind,
      soak: 0,
      parallelStage: 1,
      timeouts: {},
      packages: 'auto',
      hold: false,
      coldBackup: false,
      overrides: [],
      featureFlags: 'leave',
      khepri: false,
    },
  };
}
