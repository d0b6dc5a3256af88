import { hostname } from 'node:os';
import { asRecord } from '../../api/shapes.ts';
import { accountName } from '../../system/account.ts';
import { isWindows } from '../../system/platform.ts';
import { commandToType } from '../../text/advice.ts';
import { unpacked } from './packed-records.ts';
import { changesMembers, commandOf, mayBeStopped, type RunKind, stopsNoNode } from './run-kind.ts';
import type { PartOf } from './run-options.ts';
import type { StateName } from './state-name.ts';
import { checkStored, filteredPlanVersion, type StoredShape, storedVersion } from './stored-version.ts';

/** The value of the global parameter `rabbitctl_lock`: the run, its owner and its progress. Holds no secrets. */
export interface LockRecord {
  readonly version?: number;
  readonly run: string;
  readonly kind: RunKind;
  readonly target?: string;
  readonly partOf?: PartOf;
  /** Identifies the cluster: a lock imported with another cluster's definitions is ignored. */
  readonly members: readonly string[];
  readonly owner: { readonly user: string; readonly host: string; readonly pid: number };
  readonly started: string;
  /** Increases while the owner is alive, independently of any clock. */
  readonly beat: number;
  /** Time of the last beat, by the owner's clock. */
  readonly heartbeat: string;
  readonly paused: boolean;
  /** Nodes that have booted the new version. A process that takes over must not roll them back. */
  readonly up?: readonly string[];
  readonly node?: string;
  readonly state?: StateName;
  /** The lock of the paused run beside which this one works. The release puts it back. */
  readonly beside?: LockRecord;
}

/** Heartbeat interval in ms. */
export const heartbeatIntervalMs = 10_000;

export const lockParameter = 'rabbitctl_lock';
export const planParameter = 'rabbitctl_plan';
/** The plan of a run that works beside a paused one, whose plan stays in its place. */
export const besidePlanParameter = 'rabbitctl_beside_plan';
/** The progress of `move-messages`. It is deleted with the lock: a run without it would begin again. */
export const moveParameter = 'rabbitctl_move';
/** The moves that have paused and given the lock back. */
export const pausedMovesParameter = 'rabbitctl_paused_moves';

/** The virtual hosts that `move-vhost` works on, or has closed. */
export const vhostMovesParameter = 'rabbitctl_vhost_moves';

/** The nodes that `repair-node --gone` has given up. */
export const givenUpParameter = 'rabbitctl_given_up';

/** The names of the global parameters that hold a lock and its plan. */
export interface LockParameters {
  readonly lock: string;
  readonly plan: string;
  /** A parameter that is deleted with the lock. */
  readonly progress?: string;
}

export const clusterParameters: LockParameters = { lock: lockParameter, plan: planParameter };
/** A run that consists of other runs has its own lock, because each of its parts takes the usual one. */
export const parentParameters = {
  lock: 'rabbitctl_via_lock',
  plan: 'rabbitctl_via_plan',
  progress: 'rabbitctl_via_done',
};

/** All locks, stored plans and records of runs. They are not part of a cluster's definitions. */
export const runParameters: ReadonlySet<string> = new Set([
  lockParameter,
  planParameter,
  besidePlanParameter,
  moveParameter,
  pausedMovesParameter,
  vhostMovesParameter,
  givenUpParameter,
  ...Object.values(parentParameters),
]);

/** The command that resumes a run. A part is resumed through its parent. */
export const commandOfRun = ({ kind, partOf }: Pick<LockRecord, 'kind' | 'partOf'>): string =>
  commandOf[partOf === undefined ? kind : 'upgrade-via'] ?? kind;

/** The record of each open queue migration is a global parameter whose name starts like this. */
export const migrationParameterPrefix = 'rabbitctl_migration_';

/** Returns the user, host and id of this process. */
export function thisOwner(): LockRecord['owner'] {
  return { user: accountName(), host: thisHost(), pid: process.pid };
}

/** WSL has the host name of its Windows, but sees none of its processes. */
const thisHost = (): string => (isWindows ? `${hostname()} (Windows)` : hostname());

/**
 * Parses a stored lock. Returns undefined if there is none, or if it belongs to another cluster. Throws UnreadableRecord,
 * so that a lock which cannot be read keeps runs out too.
 */
export function lockRecordOf(
  value: unknown,
  members: readonly string[],
  place = placeOfLock(lockParameter),
): LockRecord | undefined {
  const { members: own } = asRecord(value);
  if (value === undefined || (Array.isArray(own) && !own.some((name) => members.includes(name)))) return undefined;
  return checkStored(value, { ...place, fields: lockFields });
}

export const placeOfLock = (parameter: string): Omit<StoredShape, 'fields'> => ({
  origin: `global parameter ${parameter}`,
  hint: `It counts as a lock. If you are certain that no run is open: ${commandToType('clear_global_parameter', [parameter])}`,
});

/** Like `lockRecordOf` for the text of the lock on a node's machine. */
export function machineLockOf(text: string, node: string): LockRecord | undefined {
  const place = {
    origin: `the lock on the machine of ${node}`,
    hint: 'It counts as a lock. If you are certain that no run is open, delete its file in /var/lib/rabbitctl/locks.',
  };
  return lockRecordOf(checkStored(text, { ...place, fields: {} }), [node], place);
}

const lockFields = {
  run: 'string',
  kind: 'string',
  members: 'array',
  'owner.host': 'string',
  'owner.pid': 'number',
} as const;

/** The fields of a stored plan that the runner reads. */
export const planFields = {
  members: 'array',
  nodes: 'array',
  'options.kind': 'string',
  'options.overrides': 'array',
} as const;

/** Parses the parameter of the paused moves, which may be absent. Throws UnreadableRecord. */
export function parsePausedMoves(value: unknown): readonly { readonly lock: LockRecord }[] {
  if (value === undefined) return [];
  const origin = `global parameter ${pausedMovesParameter}`;
  const hint = `To forget the paused moves, which loses no message: ${commandToType('clear_global_parameter', [pausedMovesParameter])}`;
  const check = <T>(stored: unknown, fields: StoredShape['fields'], newest = filteredPlanVersion) =>
    checkStored<T>(stored, { origin, hint, fields, newest });
  const text = check<{ moves: string }>(unpacked(value, pausedMovesParameter), { moves: 'string' }).moves;
  return check<{ moves: unknown[] }>(`{"moves":${text}}`, { moves: 'array' })
    .moves.map(asRecord)
    .map((move) => ({
      ...move,
      lock: check<LockRecord>(move.lock, lockFields, storedVersion),
      plan: check(move.plan, planFields),
    }));
}

/** `deploy on bastion (process 4711), since 12:03:41, last seen 12:05:02, at rabbit@mq2: drain`. */
export function describeLockHolder(record: LockRecord): string {
  const { owner, started, heartbeat, node, state, paused } = record;
  const place = node === undefined ? (state ?? 'the beginning') : `${node}: ${state}`;
  return `${owner.user} on ${owner.host}${owner.pid === 0 ? '' : ` (process ${owner.pid})`}, since ${started}, last seen ${heartbeat}, ${paused ? 'paused' : 'running'} at ${place}`;
}

/** Where a run is, as its lock shows it. */
interface RunPosition {
  readonly kind: RunKind;
  readonly node?: string | undefined;
  readonly state?: string | undefined;
  readonly beside?: RunPosition;
}

/**
 * True if a node that is down may be started during the run. A run working on one node waits for the others, and its
 * final steps need all nodes. Before the first turn, the lock does not show which node an earlier attempt left
 * half-done.
 */
export function mayStartDuringRun({ kind, node, state = '', beside }: RunPosition, name: string): boolean {
  if (beside !== undefined && isStoppedByRun(beside, name)) return false;
  if (stopsNoNode(kind)) return true;
  if (mayBeStopped(kind) || kind === 'restore') return false;
  return node === undefined ? !changesMembers(kind) && statesNeedingAllNodes.has(state) : node !== name;
}

const statesNeedingAllNodes: ReadonlySet<string> = new Set<StateName>(['flags', 'rebalance', 'verify']);

/** True if the run has stopped this node on purpose. Only its `resume` or `abort` knows how to start it. */
export const isStoppedByRun = ({ node, state = '' }: Omit<RunPosition, 'kind'>, name: string): boolean =>
  node === name && statesOfStoppedNode.has(state);

const statesOfStoppedNode: ReadonlySet<string> = new Set<StateName>([
  'stop',
  'prove-down',
  'backup',
  'hook-stopped',
  'put-settings',
  'install',
  'reboot',
  'start',
  'await-boot',
  'put-back',
  'put-data',
  'sync-cookie',
  'reset',
  'join',
  'start-app',
  'stop-app',
  'leave',
  'forget',
]);

/** True if the owner ran on this machine and its process has exited. */
export function isDeadHere({ owner }: LockRecord): boolean {
  return owner.host === thisHost() && isDead(owner.pid);
}

/** True if no local process has this id. */
export function isDead(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}
