import { listGlobalParameters } from '../api/parameters.ts';
import { asRecord } from '../api/shapes.ts';
import { answering, membersOf, type NodeAnswers, noView } from '../checks/facts/snapshot.ts';
import type { HealthFinding } from '../checks/finding.ts';
import {
  heartbeatIntervalMs,
  isDeadHere,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  mayStartDuringRun,
  migrationParameterPrefix,
  parentParameters,
  parsePausedMoves,
  pausedMovesParameter,
  placeOfLock,
  planParameter,
  thisOwner,
  vhostMovesParameter,
} from '../cluster/stored-runs/lock-record.ts';
import { storedMigration } from '../cluster/stored-runs/migration-objects.ts';
import { unpacked } from '../cluster/stored-runs/packed-records.ts';
import { commandOf, type RunKind } from '../cluster/stored-runs/run-kind.ts';
import { parseVhostMoves, type VhostMove } from '../cluster/stored-runs/vhost-moves.ts';
import { CliError, DataError, Interrupted, NotPermitted } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';

/** What the cluster has stored about runs, or why that is unknown. */
export type Runs =
  | {
      readonly run: RunUnderWay | undefined;
      readonly closed: readonly ClosedVhost[];
      readonly moves?: readonly VhostMove[];
      readonly blocksPublishers: boolean;
      /** True for an upgrade with --via between its hops, which has no node out of service. */
      readonly isBetweenHops?: true;
    }
  | { readonly run?: RunUnderWay | undefined; readonly unknown: string };

/** A virtual host whose permissions a migration has removed. */
export interface ClosedVhost {
  readonly name: string;
  /** The virtual host that names the migration in commands. */
  readonly source: string;
  readonly aborting: boolean;
  readonly command: 'migrate-queues' | 'change-queue';
  /** True if the current run is this migration. */
  readonly hasLock: boolean;
}

/** Reads the lock and the migrations in one request, so that a run that is just ending does not look abandoned. */
export async function findRuns(nodes: readonly NodeAnswers[]): Promise<Runs> {
  const [first] = answering(nodes);
  if (first === undefined) return { unknown: noView };
  const members = membersOf(nodes);
  let run: RunUnderWay | undefined;
  try {
    const stored = new Map(
      (await listGlobalParameters(first.node.api)).map(({ name, value }) => [String(name), value]),
    );
    const held = lockRecordOf(stored.get(lockParameter), members);
    // Between its hops, an upgrade with --via has only its own lock.
    const betweenHops =
      held === undefined
        ? lockRecordOf(stored.get(parentParameters.lock), members, placeOfLock(parentParameters.lock))
        : undefined;
    const shown =
      held ?? betweenHops ?? lockRecordOf(parsePausedMoves(stored.get(pausedMovesParameter)).at(-1)?.lock, members);
    run = shown && runUnderWay(shown);
    const options = asRecord(asRecord(unpacked(stored.get(planParameter), planParameter)).options);
    const planned = asRecord(options.migration ?? options.change).vhost;
    const closed = [...stored]
      .flatMap(([name, value]) => (name.startsWith(migrationParameterPrefix) ? closedBy(name, value, members) : []))
      .map((one) => ({
        ...one,
        hasLock: (held?.beside ?? held)?.kind === one.command && (planned ?? one.source) === one.source,
      }));
    const blocksPublishers = options.drainQueues === true && blockingStates.includes(held?.state);
    const moves = parseVhostMoves(stored.get(vhostMovesParameter), members).filter((move) => move.closed);
    return {
      run,
      closed,
      blocksPublishers,
      ...(moves.length > 0 && { moves }),
      ...(betweenHops && { isBetweenHops: true }),
    };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return { run, unknown: error instanceof NotPermitted ? runsHidden : error.message };
  }
}

/** The states in which `--drain-queues` may have raised its alarm. In later ones, the lock is not in the cluster. */
const blockingStates: readonly LockRecord['state'][] = ['block-publish', 'await-empty', 'gate', 'remember'];

const runsHidden = 'only users with the policymaker tag can see runs';

/** Ignores a migration that was imported with another cluster's definitions. Throws DataError for a damaged one. */
function closedBy(parameter: string, value: unknown, members: readonly string[]): Omit<ClosedVhost, 'hasLock'>[] {
  const stored = storedMigration(value);
  if (!Array.isArray(stored.members) || !stored.members.some((name) => members.includes(name))) return [];
  try {
    const { vhost, access, aborting, command: named } = asRecord(JSON.parse(String(stored.text)));
    const command = named === 'change-queue' ? named : 'migrate-queues';
    return access
      ? [{ name: String(asRecord(access).vhost), source: String(vhost), aborting: aborting === true, command }]
      : [];
  } catch (cause) {
    throw new DataError(`global parameter ${parameter} is damaged: it is not valid JSON`, { cause });
  }
}

/** True for the disk alarm that `rolling-upgrade --drain-queues` raises to block the publishers. */
export const isBlockingAlarm = ({ check, objects }: HealthFinding, runs: Runs): boolean =>
  check === 'alarms' && objects?.[0]?.name === 'disk' && 'blocksPublishers' in runs && runs.blocksPublishers;

/** Changes the advice to point at the current run: the user must not start or revive its node, or begin a second upgrade. */
export function withRunAdvice(finding: HealthFinding, runs: Runs): HealthFinding {
  const { run } = runs;
  if (run && isBlockingAlarm(finding, runs))
    return { ...finding, advice: lines(`${run.command} raises a disk alarm to empty the queues.`, ...nextSteps(run)) };
  if (finding.check === 'versions' && run !== undefined)
    return { ...finding, advice: lines(...runLines(run), run.command !== 'rolling-upgrade' && finding.advice) };
  if (finding.check !== 'running' && finding.check !== 'maintenance') return finding;
  if ('unknown' in runs && runs.unknown === runsHidden)
    return {
      ...finding,
      advice: `First check that no run is working on this node: ${runsHidden}.\n${finding.advice}`,
    };
  if (run === undefined || 'isBetweenHops' in runs) return finding;
  if (finding.node !== undefined && waitsFor(run, finding.node)) return finding;
  return { ...finding, advice: lines(runText(run), ...nextSteps(run)) };
}

/** `rolling-restart is working on rabbit@mq2 (stop). It was started by ann on desk (process 4711).` */
function runText({ command, standing, owner, node, state }: RunUnderWay): string {
  const place = `${node ?? 'the cluster'}${state === undefined ? '' : ` (${state})`}`;
  const verbs = {
    'at-work': 'is working on',
    paused: 'is paused at',
    silent: 'has sent no heartbeat since it worked on',
  };
  return `${command} ${verbs[standing]} ${place}. It was started by ${owner.user} on ${owner.host} (process ${owner.pid}).`;
}

/** Describes the run for the head of a report, with the way to continue it if it has stopped. */
export const runLines = (run: RunUnderWay): readonly string[] => [
  runText(run),
  ...(run.standing === 'at-work' ? [] : nextSteps(run)),
];

function nextSteps(run: RunUnderWay): readonly string[] {
  const { command, standing } = run;
  const status = `Show its progress: ${commandToType(command, ['status'])}`;
  if (standing === 'at-work') return [`Let the run handle this node. ${status}`];
  return [status, `To continue it: ${commandToType(command, ['resume'], { 'take-over': !isOwnRun(run) })}`];
}

/** A whole-cluster operation that has the lock of this cluster. */
export interface RunUnderWay {
  readonly run: string;
  /** The command name, such as `rolling-restart`. */
  readonly command: string;
  /** `silent`: the owner has sent no heartbeat for 30 s, or is dead. */
  readonly standing: 'at-work' | 'paused' | 'silent';
  readonly owner: LockRecord['owner'];
  readonly started: string;
  readonly node: string | undefined;
  readonly state: string | undefined;
}

export function runUnderWay(held: LockRecord): RunUnderWay {
  const { run, kind, owner, started, node, state } = held;
  const isSilent = isDeadHere(held) || Date.now() - Date.parse(held.heartbeat) > heartbeatIntervalMs * 3;
  const standing = held.paused ? 'paused' : isSilent ? 'silent' : 'at-work';
  return { run, command: commandOf[kind] ?? kind, standing, owner, started, node, state };
}

/**
 * True if the run is on another node, or past all nodes, and would wait for this one if it is down. start-node and
 * revive are then allowed.
 */
function waitsFor({ command, node, state }: RunUnderWay, name: string): boolean {
  const kind = (Object.keys(commandOf) as RunKind[]).find((candidate) => commandOf[candidate] === command);
  return kind !== undefined && mayStartDuringRun({ kind, node, state }, name);
}

/** True if this user started the run on this machine: `resume` needs no --take-over. */
export function isOwnRun({ owner }: RunUnderWay): boolean {
  const { user, host } = thisOwner();
  return owner.user === user && owner.host === host;
}
