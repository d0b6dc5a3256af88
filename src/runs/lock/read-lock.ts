import { commandToType } from '../../advice.js';
import { getGlobalParameter } from '../../api/parameters.js';
import { asRecord } from '../../api/shapes.js';
import type { Cluster } from '../../cluster/cluster.js';
import { memberNames } from '../../cluster/discovery.js';
import {
  isDeadHere,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  parametersOf,
} from '../../cluster/runs/lock-record.js';
import { isUpgrade, mayBeStopped, type RunKind } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { CliError, Unavailable } from '../../errors.js';
import { discoverMembers } from '../nodes/open-run-nodes.js';
import { mayBeUnreachable } from '../nodes/unreachable.js';
import type { Plan } from '../records/plan.js';
import { readOutageLock, readOutagePlan } from './outage-lock.js';
import { isRestoredLock } from './part-time-lock.js';
import type { PlanParameter } from './run-lock.js';

/** The cluster's members and its lock, if held. */
export interface LockSnapshot {
  readonly names: readonly string[];
  readonly held: LockRecord | undefined;
}

/**
 * Reads the cluster lock. If the operation allows a stopped cluster and no node answers, reports no lock. Otherwise
 * throws API errors.
 */
export async function readClusterLock(cluster: Cluster, kind: RunKind): Promise<LockSnapshot> {
  if (kind === 'upgrade-all-at-once') return readLockAroundOutage(cluster);
  if (cluster.awaitsInstall) return { names: cluster.nodes.map(({ name }) => name), held: undefined };
  if (!mayBeStopped(kind)) {
    const [value, members] = await Promise.all([
      getGlobalParameter(cluster.api, parametersOf(kind).lock),
      cluster.members(),
    ]).catch((error) => rethrowWithStartHint(cluster, error));
    const names = members.map(({ name }) => name);
    return { names, held: lockRecordOf(value, names) };
  }
  const { names } = await discoverMembers(cluster);
  try {
    const held = lockRecordOf(await getGlobalParameter(cluster.api, lockParameter), names);
    if (kind !== 'start-cluster' || held?.kind !== 'backup') return { names, held };
    const members = (await cluster.named(names)).map((node) => ({ name: node.name, node }));
    return { names, held: (await isRestoredLock(held, members)) ? undefined : held };
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
    return { names, held: undefined };
  }
}

/**
 * Returns the lock that keeps a new run out, if any. While it is paused between its steps, an upgrade in several hops
 * keeps out only other upgrades: the remedy for a blocked hop may be a restart or a migration. Throws like `readClusterLock`.
 */
export async function readBlockingLock(cluster: Cluster, { kind }: RunOptions): Promise<LockRecord | undefined> {
  const { held } = await readClusterLock(cluster, kind);
  if (held !== undefined) return held;
  if (kind === 'upgrade-via') return (await readClusterLock(cluster, 'upgrade')).held;
  if (kind === 'start-cluster') return undefined;
  try {
    const { held: way } = await readClusterLock(cluster, 'upgrade-via');
    return way && (isUpgrade(kind) || !(way.paused || isDeadHere(way))) ? way : undefined;
  } catch (error) {
    if (!mayBeStopped(kind) || !mayBeUnreachable(error)) throw error;
    return undefined;
  }
}

/** During an outage the machines have the current lock. Their files do not count if the cluster has no such run. */
async function readLockAroundOutage(cluster: Cluster): Promise<LockSnapshot> {
  const onMachines = async (names: readonly string[]) =>
    readOutageLock((await cluster.named(names)).map((node) => ({ name: node.name, node })));
  let seen: LockSnapshot;
  try {
    const [value, names] = await Promise.all([
      getGlobalParameter(cluster.api, lockParameter),
      memberNames(cluster.api),
    ]).catch((error) => rethrowWithStartHint(cluster, error));
    seen = { names, held: lockRecordOf(value, names) };
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
    const held = await discoverMembers(cluster)
      .then(({ names }) => onMachines(names))
      .catch((failure: unknown) => {
        // Without access to the machines, the cluster's own failure is the one to report.
        throw failure instanceof CliError ? error : failure;
      });
    if (held === undefined) throw error;
    return { names: held.members, held };
  }
  if (seen.held?.kind !== 'upgrade-all-at-once') return seen;
  const held = await onMachines(seen.names);
  return held?.run === seen.held.run ? { ...seen, held } : seen;
}

/** If all nodes are down, the lock cannot be read: adds a hint to start them. */
function rethrowWithStartHint({ nodes }: Cluster, error: unknown): never {
  if (!(error instanceof Unavailable)) throw error;
  const { message, hint, node, reached } = error;
  const otherMember = nodes.length === 1 ? 'If another member is in service, name it with -n or --url.\n' : '';
  const startHint = `${otherMember}If all nodes are down, start them before you retry: ${commandToType('start-cluster')}`;
  throw new Unavailable(message, {
    ...{ hint: hint === undefined ? startHint : `${hint}\n${startHint}`, reached, cause: error },
    ...(node !== undefined && { node }),
  });
}

/**
 * Reads the plan from the cluster, for a process without the journal. If the owner died right after taking the lock, it
 * wrote no plan and changed nothing: the result then has no nodes, and only the lock needs removing.
 */
export async function readStoredPlan(cluster: Cluster, held: LockRecord): Promise<Plan> {
  if (held.kind === 'upgrade-all-at-once') {
    const members = (await cluster.named(held.members)).map((node) => ({ name: node.name, node }));
    const onMachines = await readOutagePlan(members, held.run);
    if (onMachines !== undefined) return onMachines;
  }
  const plan = asRecord(
    await getGlobalParameter(cluster.api, parametersOf(held.kind).plan),
  ) as unknown as Partial<PlanParameter>;
  const isOfRun = plan.run === undefined || plan.run === held.run;
  if (isOfRun && Array.isArray(plan.nodes) && plan.options !== undefined) return plan as Plan;
  return {
    ...{ cluster: cluster.name, nodes: [], members: held.members },
    options: {
      ...{ kind: held.kind, soak: 0, parallelStage: 1, timeouts: {}, packages: 'auto', hold: false },
      ...{ coldBackup: false, overrides: [], featureFlags: 'leave', khepri: false },
    },
  };
}
