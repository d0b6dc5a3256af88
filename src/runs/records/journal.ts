import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '../../cluster/cluster.ts';
import { type LockRecord, planFields } from '../../cluster/stored-runs/lock-record.ts';
import { commandOf, type RunKind } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { membershipStates, type NodeState, nodeStates } from '../../cluster/stored-runs/state-name.ts';
import {
  checkStored,
  filteredPlanVersion,
  NewerRecord,
  storedVersion,
} from '../../cluster/stored-runs/stored-version.ts';
import { CheckFailed, DataError, FileError } from '../../errors.ts';
import { homeDirectory } from '../../system/account.ts';
import { fileError } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { writeAtomically } from '../../system/write-atomically.ts';
import { currentEvents, currentPlan } from './earlier-formats.ts';
import type { RunEvent } from './event.ts';
import type { NodePlan, Plan } from './plan.ts';

/** A run as recorded on this machine. */
export interface RecordedRun {
  readonly run: string;
  readonly directory: string;
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
}

/**
 * The events of a run, one JSON line each. Each is synced to disk before the action it announces starts. Only the owner
 * can read the file.
 */
export class Journal {
  readonly directory: string;
  readonly #file: number;

  /** Opens the run's journal, or creates it and saves the plan. Throws FileError. */
  constructor(state: string, run: string, plan: Plan) {
    this.directory = runDirectory(state, run);
    const journal = join(this.directory, journalFile);
    const version = plan.options.move?.filter ? filteredPlanVersion : storedVersion;
    this.#file = withFileError(journal, () => {
      makePrivateDirectory(this.directory);
      if (!existsSync(join(this.directory, planFile)))
        writeAtomically(join(this.directory, planFile), JSON.stringify({ ...plan, version }));
      const isTorn = existsSync(journal) && !/(^|\n)$/.test(readFileSync(journal, 'utf8'));
      const file = openSync(journal, 'a', 0o600);
      // A partial line left by a crash must not corrupt the next event.
      if (isTorn) writeSync(file, '\n');
      return file;
    });
  }

  /** Throws FileError. */
  write(event: RunEvent): void {
    const hint = 'Free up disk space or fix the file.';
    const append = () => {
      writeSync(this.#file, `${JSON.stringify(event)}\n`);
      fsyncSync(this.#file);
    };
    withFileError(join(this.directory, journalFile), append, hint);
  }

  close(): void {
    closeSync(this.#file);
  }
}

/** Removes the files of a run that never began, so that it does not look unfinished. */
export function discardRun(state: string, run: string): void {
  const directory = runDirectory(state, run);
  if (existsSync(join(directory, planFile))) rmSync(directory, { recursive: true });
}

const planFile = 'plan.json';
const journalFile = 'journal.jsonl';

/** All runs of this machine, oldest first. */
export function recordedRuns(state: string): readonly RecordedRun[] {
  const directory = join(state, 'runs');
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((run) => existsSync(join(directory, run, planFile)))
    .flatMap((run) => readRun(state, run) ?? [])
    .toSorted((one, other) => (one.run < other.run ? -1 : 1));
}

/** Throws UnreadableRecord, because skipping a plan could hide an open run. Skips a run that a newer rabbitctl has ended. */
function readRun(state: string, run: string): RecordedRun | undefined {
  const directory = runDirectory(state, run);
  const [file, journal] = [join(directory, planFile), join(directory, journalFile)];
  const events = existsSync(journal) ? readFileSync(journal, 'utf8').split('\n').flatMap(parseEvent) : [];
  const hint = `Move ${directory} away. If that run is unfinished, resume it with --take-over: the cluster has its plan.`;
  try {
    const { version: _, ...plan } = checkStored<Plan & { version?: number }>(readFileSync(file, 'utf8'), {
      origin: file,
      fields: planFields,
      newest: filteredPlanVersion,
      hint,
    });
    return { run, directory, plan: currentPlan(plan, directory), events: currentEvents(events, plan) };
  } catch (error) {
    if (error instanceof NewerRecord && isFinished({ events })) return undefined;
    throw error instanceof DataError ? error : fileError(error, file, 'read');
  }
}

/** A crash may have truncated the last line. */
function parseEvent(line: string): RunEvent[] {
  try {
    return line === '' ? [] : [JSON.parse(line) as RunEvent];
  } catch {
    return [];
  }
}

function withFileError<T>(file: string, work: () => T, hint?: string): T {
  try {
    return work();
  } catch (cause) {
    const error = fileError(cause, file, 'write');
    if (hint === undefined || !(error instanceof FileError)) throw error;
    throw new FileError(error.message, { exitCode: error.exitCode, hint, cause });
  }
}

/**
 * Returns the latest locally recorded run of this cluster and kind if it is unfinished, otherwise undefined. It
 * supersedes earlier unfinished runs, because a run starts only when no other holds the lock.
 */
export function unfinishedRun(
  state: string,
  { kind, supersededBy, isResumable = () => true }: RecordedKind,
  { cluster, members }: { readonly cluster: string; readonly members: readonly string[] },
): RecordedRun | undefined {
  const isSameKind = ({ options }: Plan) => options.kind === kind || options.kind === supersededBy;
  const last = runsOf(state, cluster, members).findLast(({ plan }) => isSameKind(plan) && isResumable(plan));
  return last?.plan.options.kind === kind && !isFinished(last) ? last : undefined;
}

/** How to find the unfinished run of an operation among the journals. */
export interface RecordedKind<P extends Plan = Plan> {
  readonly kind: RunKind;
  /** A later run of this other kind also ends an unfinished one. */
  readonly supersededBy?: RunKind;
  /** False for a run that `resume` cannot continue. */
  readonly isResumable?: (plan: P) => boolean;
}

/** Runs of this cluster, oldest first. */
export function runsOf(state: string, cluster: string, members: readonly string[]): readonly RecordedRun[] {
  return recordedRuns(state).filter((run) => isOfCluster(run, cluster, members));
}

/** The unfinished runs that used this cluster's name or address, or involve a configured node. Contacts no node. */
export function openRunsOf(state: string, { name, nodes }: Cluster) {
  const involves = (plan: Plan, node: string) =>
    plan.members.includes(node) || plan.nodes.some((planned) => planned.name === node);
  return recordedRuns(state)
    .filter((run) => !isFinished(run))
    .filter(({ plan }) => plan.cluster === name || nodes.some((node) => involves(plan, node.name)))
    .map(({ run, plan }) => ({ run, members: plan.members }));
}

/** Throws CheckFailed because there is no run to continue. */
export function throwNoRun(kind: RunKind, hint: string): never {
  throw new CheckFailed(`there is no unfinished ${commandOf[kind]} of this cluster`, { hint });
}

/** Matches by members, because the same cluster may be addressed by another name or node. */
function isOfCluster({ plan }: RecordedRun, cluster: string, members: readonly string[]): boolean {
  return members.length === 0 ? plan.cluster === cluster : plan.members.some((name) => members.includes(name));
}

export function isFinished({ events }: Pick<RecordedRun, 'events'>): boolean {
  const last = events.findLast(({ event }) => event === 'ended');
  return last?.event === 'ended' && last.outcome !== 'paused';
}

/** Where runs are kept on this machine: `$XDG_STATE_HOME/rabbitctl`, a directory for each run under `runs`. */
export function stateDirectory(env: Readonly<Record<string, string | undefined>>): string {
  return join(env.XDG_STATE_HOME || join(homeDirectory(env), '.local/state'), 'rabbitctl');
}

export const runDirectory = (state: string, run: string): string => join(state, 'runs', run);

/** Returns an id such as `20261125-071500-a1b2`. It sorts by time (UTC) and is used in systemd unit names. */
export function newRunId(now: number): string {
  const time = new Date(now).toISOString().replaceAll(/[-:]/g, '').replace('T', '-').slice(0, 15);
  return `${time}-${randomBytes(2).toString('hex')}`;
}

/**
 * Adds the progress from the journal and the lock to a plan. Finished nodes are not inspected again; all others are, if
 * possible.
 */
export function withProgress(plan: Plan, recorded: RecordedRun | undefined, held: LockRecord | undefined): Plan {
  const events = recorded?.events ?? [];
  const nodesOf = (matches: (event: (typeof events)[number]) => boolean): ReadonlySet<string | undefined> =>
    new Set(events.filter(matches).map((event) => ('node' in event ? event.node : undefined)));
  const done = nodesOf(({ event }) => event === 'node-done');
  const begun = nodesOf((event) => event.event === 'state' && outOfServiceStates.has(event.state));
  const booted = nodesOf((event) => event.event === 'state-done' && event.state === stateProvingBoot(plan.options));
  const up = new Set([...done, ...booted, ...(held?.up ?? [])]);
  const nodes = plan.nodes.map((node): NodePlan => {
    const { name } = node;
    const standing = done.has(name) ? 'done' : begun.has(name) ? 'half-way' : node.standing;
    return { ...node, standing, ...(up.has(name) && { wasUp: true }) };
  });
  return { ...plan, nodes };
}

/**
 * Returns the state whose end proves that the broker is up. A package's unit finishes starting only then; a custom
 * start command gives no such guarantee.
 */
export const stateProvingBoot = ({ packages }: RunOptions): NodeState =>
  packages === 'command' ? 'await-boot' : 'start';

/** The states in which a node may be out of service. */
const outOfServiceStates: ReadonlySet<string> = new Set([
  ...nodeStates.slice(nodeStates.indexOf('drain')),
  ...membershipStates,
]);

/** Changes the stored plan, because the arguments of a hook are not for the events. Throws FileError. */
export function changeRecordedPlan(fileOfRun: (name: string) => string, change: (plan: Plan) => Plan): void {
  const file = fileOfRun(planFile);
  withFileError(file, () => writeAtomically(file, JSON.stringify(change(JSON.parse(readFileSync(file, 'utf8'))))));
}
