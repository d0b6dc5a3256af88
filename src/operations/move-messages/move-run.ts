import type { ManagementApi } from '../../api/management-api.ts';
import { asRecord } from '../../api/shapes.ts';
import { moveParameter } from '../../cluster/stored-runs/lock-record.ts';
import { getRecord, putRecord } from '../../cluster/stored-runs/packed-records.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { checkStored, storedVersion } from '../../cluster/stored-runs/stored-version.ts';
import { CheckFailed, type CliError, Defect, TimedOut, Unavailable } from '../../errors.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { type QueueFacts, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { waitUntil } from '../../runs/engine/wait-until.ts';
import { demandOneSide } from '../../runs/steps/one-side.ts';
import { progressText } from '../../runs/steps/shovels.ts';
import { commandToType } from '../../text/advice.ts';
import type { MoveOptions, MovePlan, PlannedMove } from './options.ts';
import { readPausedMove } from './paused-moves.ts';

/** The progress of a move. It is stored in the cluster before each batch, so that any machine can continue. */
export interface MoveProgress {
  readonly moved: number;
  /** The messages in the source and in each target when the run began. */
  readonly before: readonly { readonly queue: string; readonly messages: number }[];
  /** After a fault, `moved` was derived from the length of the source. With --filter, it may lack a batch. */
  readonly isEstimate?: boolean;
  /** The batch that may be under way. */
  readonly batch?: Batch | undefined;
  /** The number of batches that were begun. */
  readonly batches: number;
  readonly isComplete?: boolean;
}

export interface Batch {
  readonly size: number;
  /** Its shovel was started, and no fault was seen since. */
  readonly isSound: boolean;
}

export type CountedQueue = QueueFacts & { readonly counts: NonNullable<QueueFacts['counts']> };

/** The name of every shovel of a move starts like this. */
export const movePrefix = 'rabbitctl-move.';

/** A rabbitctl that does not know --filter would resume with all messages, so it must refuse this progress. */
const filteredVersion = 2;

/** The context of the state `move`: the stored progress, and waits that end after `timeout` seconds. */
export class MoveRun {
  readonly api: ManagementApi;
  readonly options: MoveOptions;
  readonly planned: PlannedMove;
  readonly targets: readonly string[];
  progress: MoveProgress = { moved: 0, before: [], batches: 0 };
  /** ms since 1970, when a node or a queue last failed to answer. */
  faultAt = Number.NEGATIVE_INFINITY;
  /** ms since 1970, when messages last moved. */
  changedAt = Number.NEGATIVE_INFINITY;
  /** The source and the targets as a new run has found them: good for their settings, not for their counts. */
  surveyed: readonly CountedQueue[] | undefined;
  #began = { at: 0, moved: 0 };
  #reportedAt = Number.NEGATIVE_INFINITY;

  readonly engine: Engine<MovePlan>;
  readonly timeout: number;

  constructor(engine: Engine<MovePlan>, timeout: number) {
    this.engine = engine;
    this.timeout = timeout;
    this.api = engine.cluster.api;
    this.options = moveOptionsOf(engine.plan.options);
    this.planned = engine.plan.move ?? { messages: 0, targets: [] };
    this.targets = [...new Set(this.planned.targets.map(({ queue }) => queue))];
  }

  /** Loads the stored progress, or stores the first counts. */
  async open(): Promise<void> {
    const stored = await readProgress(this.api, this.engine.run);
    if (stored === undefined) {
      const queues = await this.queues(this.options.source, ...this.targets);
      this.surveyed = queues;
      await this.save({ before: queues.map(({ name, counts }) => ({ queue: name, messages: counts.messages })) });
    } else [this.progress, this.changedAt] = [stored, this.engine.clock.now()];
    this.#began = { at: this.engine.clock.now(), moved: this.progress.moved };
  }

  get left(): number {
    return Math.max(0, this.planned.messages - this.progress.moved);
  }

  /** Returns the messages that a queue held when the run began. */
  before(name: string): number {
    const found = this.progress.before.find(({ queue }) => queue === name);
    if (found === undefined) throw new Defect(`the progress of the move lacks queue ${name}`);
    return found.messages;
  }

  /** Throws Locked if another process has taken the run over. */
  async save(changes: Partial<MoveProgress>): Promise<void> {
    await this.wait(() => this.store(changes).then(() => true));
  }

  /** One attempt of `save`. It also works after Ctrl-C. */
  async store(changes: Partial<MoveProgress>): Promise<void> {
    const progress = { ...this.progress, ...changes };
    await this.engine.lock.check();
    // As text, because brokers turn `{}` in a parameter into `[]`.
    const { run } = this.engine;
    const version = this.options.filter ? filteredVersion : storedVersion;
    await putRecord(this.api, moveParameter, { version, run, progress: JSON.stringify(progress) });
    this.progress = progress;
  }

  /** Polls, also while no node answers. Throws TimedOut. */
  wait(ask: () => Promise<true | string>, every = 1000): Promise<void> {
    const { clock, signal } = this.engine;
    const helps = (error: CliError) => {
      this.faultAt = clock.now();
      return error instanceof Unavailable || error instanceof TimedOut;
    };
    const report = (reason: string) => this.report(reason);
    return waitUntil(ask, { clock, signal, helps, report, every, timeout: this.timeout });
  }

  /** Each side of a partition has its own copy of a mirrored queue, so then even a member that the plan lacked counts. */
  async demandOneSide(): Promise<void> {
    const queues = this.engine.plan.absent ? await this.queues(this.options.source, ...this.targets) : [];
    const ignored = queues.some(({ isMirrored }) => isMirrored) ? [] : undefined;
    await this.wait(() => demandOneSide(this.engine, ignored).then(() => true));
  }

  /** Shows what the run waits for, at most once a second. */
  report(reason = this.progressText()): void {
    const now = this.engine.clock.now();
    if (now - this.#reportedAt < 1000) return;
    this.#reportedAt = now;
    this.engine.emit({ event: 'waiting', state: 'move', reason });
  }

  progressText(): string {
    const { at, moved } = this.#began;
    return progressText(this.planned.messages, this.left, (this.engine.clock.now() - at) / 1000, moved);
  }

  /** Waits until the named queues answer. Throws CheckFailed if one no longer exists, and TimedOut. */
  async queues<const Names extends readonly string[]>(...names: Names): Promise<{ [At in keyof Names]: CountedQueue }> {
    let found: readonly QueueFacts[] = [];
    await this.wait(async () => {
      const queues = await readQueueFacts(this.engine.cluster, this.options.vhost, names);
      found = names.map((name) => queues.get(name) ?? throwVanished(name));
      const silent = found.find(({ counts }) => counts === undefined);
      if (silent !== undefined) throw new Unavailable(`queue ${silent.name} does not answer`, { hint: checkHealth() });
      // A quorum queue that has just started reports 0 messages.
      const isEarly = found.some(({ type }) => type === 'quorum') && this.#isRecent(this.faultAt);
      return !isEarly || countsPending;
    });
    return found as { [At in keyof Names]: CountedQueue };
  }

  /**
   * Ends a batch of unknown outcome, and derives the count from the length of the source. The `doubtful` messages of
   * earlier batches may have been refused too, and a restart of its node makes a shovel move a second batch.
   */
  async recount(size: number, doubtful = 0): Promise<void> {
    const { source, filter } = this.options;
    // The length also falls when a message that does not match expires. The next search finds what has not moved.
    if (filter) return this.save({ batch: undefined, isEstimate: true });
    if ((await this.queues(source))[0].type === 'quorum') await this.awaitCurrentCounts();
    const [{ counts }] = await this.queues(source);
    const { moved: before } = this.progress;
    const moved = Math.min(before + 2 * size, Math.max(0, before - doubtful, this.before(source) - counts.messages));
    await this.save({ moved, batch: undefined, isEstimate: true });
  }

  /** False while quorum queues and statistics may not show the last batch yet. */
  get areCountsCurrent(): boolean {
    return !this.#isRecent(this.changedAt);
  }

  async awaitCurrentCounts(): Promise<void> {
    while (!this.areCountsCurrent) {
      this.report(countsPending);
      await this.engine.clock.sleep(500, this.engine.signal);
    }
  }

  #isRecent(time: number): boolean {
    return this.engine.clock.now() - time < quorumCountLagMs;
  }
}

export const countsPending = 'the management statistics do not have the new counts of the queues yet';

export const checkHealth = (): string => `Check: ${commandToType('health')}`;

function throwVanished(name: string): never {
  throw new CheckFailed(`queue ${name} no longer exists`, { hint: 'Declare it again and resume, or abort.' });
}

export function moveOptionsOf({ move }: RunOptions): MoveOptions {
  if (move === undefined) throw new Defect('the options name no source queue');
  return move;
}

/** Returns undefined if this run has stored no progress. Throws DataError if the parameter is damaged. */
export async function readProgress(api: ManagementApi, run: string): Promise<MoveProgress | undefined> {
  const current = asRecord(await getRecord(api, moveParameter));
  const stored = current.run === run ? current : asRecord((await readPausedMove(api, run))?.progress);
  if (stored.run !== run) return undefined;
  const hint = `Delete it, then abort the run: ${commandToType('clear_global_parameter', [moveParameter])}`;
  const place = { origin: `global parameter ${moveParameter}`, hint, newest: filteredVersion };
  const { progress } = checkStored<{ progress: string }>(stored, { ...place, fields: { progress: 'string' } });
  return checkStored<MoveProgress>(progress, { ...place, fields: {} });
}
