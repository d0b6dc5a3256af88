// Moves the messages of all queues from one side to the other, in rounds: a message that expires can enter a queue
// that is already empty.

import { mapSideBySide } from '../../async/side-by-side.ts';
import { joinNames } from '../../checks/finding.ts';
import { readMemberView } from '../../cluster/member-states.ts';
import { asUnknown, CheckFailed, type CliError, NotFound, TimedOut, Unavailable } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { type QueueFacts, type QueuesByName, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { hasLimit } from '../../queues/rules/room.ts';
import { isServing } from '../../queues/shards.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import { withheldIn } from '../../queues/withheld-messages.ts';
import { type PollAnswer, withTimeLimit } from '../../runs/engine/wait-until.ts';
import { isOfMajority } from '../../runs/reach/majority-side.ts';
import { borrowPermissions } from '../../runs/vhosts/permissions.ts';
import { commandInCluster } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { keptIn } from './record.ts';
import { relayQueue, whileHolding } from './relay-queue.ts';
import { lanes, type Side } from './side.ts';

export interface Count {
  readonly queue: QueueFacts;
  /** Undefined if the queue does not answer. */
  readonly ready: number | undefined;
  /** A client may still hold messages of it. */
  readonly isHeld: boolean;
}

/** Asks each queue itself: a classic one over HTTP, and a quorum queue over AMQP, because HTTP has an old count of it. */
export async function countQueues(side: Side, selects: (queue: QueueFacts) => boolean): Promise<readonly Count[]> {
  const queues = [...(await readQueueFacts(side.cluster, side.vhost)).values()].filter(selects);
  const count = async ([index, queue]: [number, QueueFacts]): Promise<Count> => {
    const { type, name, counts, definition } = queue;
    if (type !== 'quorum') return { queue, ready: counts?.ready, isHeld: counts?.messages !== counts?.ready };
    const answer = isServing(definition.state) ? await side.sessions[index % lanes]?.probe(name) : undefined;
    return { queue, ready: answer?.ready, isHeld: Boolean(answer?.consumers) };
  };
  return mapSideBySide([...queues.entries()], count, 4 * lanes);
}

/** Leaves out the messages that a queue of the target had before the run. */
export async function countMoved(side: Side, selects: (queue: QueueFacts) => boolean): Promise<readonly Count[]> {
  const kept = keptIn(side.record);
  return (await countQueues(side, selects)).map(({ queue, ready, isHeld }) => {
    const less = (count: number) => Math.max(0, count - (kept.get(queue.name) ?? 0));
    const counts = queue.counts && { messages: less(queue.counts.messages), ready: less(queue.counts.ready) };
    return { queue: { ...queue, counts }, ready: ready && less(ready), isHeld };
  });
}

export const silenceOf = (side: Side, counts: readonly Omit<Count, 'isHeld'>[]): string | undefined => {
  const silent = counts.filter(({ ready }) => ready === undefined).map(({ queue }) => queue.name);
  return silent.length === 0 ? undefined : `these queues on ${side.name} do not answer: ${joinNames(silent)}`;
};

interface TransferSteps {
  readonly selects: (queue: QueueFacts) => boolean;
  /** Declares queues that the receiving side lacks. */
  readonly declare: (names: ReadonlySet<string>) => Promise<void>;
  /** Called in each round before a message moves. */
  readonly beforeMoving: (counts: readonly Count[]) => Promise<void>;
  /** Called when no message is ready. Names the queues whose withheld messages may stay, or gives a reason to wait. */
  readonly judgeWithheld?: (queues: readonly QueueFacts[]) => Promise<ReadonlySet<string> | string>;
}

interface Attempt {
  readonly reading: Side['sessions'];
  readonly writing: Side['sessions'];
  readonly stop: AbortController;
  /** The queues whose move has begun and not ended. */
  readonly moving: Set<string>;
  readonly progressed: () => unknown;
}

export class Transfer {
  /** The messages that this process has moved, by queue. */
  readonly moved = new Map<string, number>();
  /** The queues in which a moved message has its own expiration. */
  readonly expiring = new Set<string>();
  /** Each failure returns a batch, which can duplicate messages, and counts against a delivery limit. */
  failures = 0;

  readonly from: Side;
  readonly to: Side;
  readonly steps: TransferSteps;

  constructor(from: Side, to: Side, steps: TransferSteps) {
    this.from = from;
    this.to = to;
    this.steps = steps;
  }

  get total(): number {
    return [...this.moved.values()].reduce((sum, messages) => sum + messages, 0);
  }

  /**
   * Ends when two rounds in a row find nothing. A quorum queue does not show over AMQP what it holds for a lost consumer
   * or withholds, so with `settles` its published count must be 0 too, which takes seconds.
   */
  async untilEmpty({ settles = false, timeout = this.from.position.timeout } = {}): Promise<void> {
    const { from, to } = this;
    const { clock } = from.engine;
    const settledAt = settles ? clock.now() + quorumCountLagMs : undefined;
    const attempt = async (renew: () => void) => {
      await from.connect();
      await to.connect();
      // A round that has timed out keeps running, and must not touch the connections of the next.
      const lines = {
        reading: from.sessions,
        writing: to.sessions,
        stop: new AbortController(),
        moving: new Set<string>(),
      };
      const round = (progressed: () => void) =>
        this.#round(settledAt, { ...lines, progressed: () => [renew(), progressed()] });
      return withTimeLimit(clock, timeout, round).catch((error: unknown) => {
        lines.stop.abort();
        if (!(error instanceof TimedOut)) throw error;
        for (const side of [from, to]) side.destroy();
        const problem =
          lines.moving.size === 0
            ? 'the queues could not be counted'
            : `no message of ${joinNames([...lines.moving])} reaches ${to.name}`;
        const hint = `Look for an alarm or a failed node on both clusters, beginning with: ${commandInCluster(to.name, 'health')}`;
        throw new TimedOut(problem, { hint, cause: error });
      });
    };
    const helps = (error: CliError) =>
      this.failures < 3 && [Unavailable, TimedOut, NotFound].some((kind) => error instanceof kind);
    // From 4.3 on, a quorum queue keeps the messages of a lost node's consumer for a minute, which is the default limit.
    const isPatient = timeout === from.position.timeout;
    await from.wait(attempt, { times: 2, helps, timeout: timeout + (isPatient ? 15 : 0) });
  }

  async #round(settledAt: number | undefined, attempt: Attempt): Promise<PollAnswer> {
    const { from, to } = this;
    const counts = await countMoved(from, this.steps.selects);
    // A slow quorum queue answers 0, so a fetch checks that if HTTP disagrees.
    const isDoubtful = ({ queue, ready }: Count) =>
      ready === 0 &&
      queue.counts?.messages !== withheldIn(queue.definition) &&
      canFetch(queue) &&
      !this.moved.has(queue.name);
    const filled = counts.filter((count) => count.ready || isDoubtful(count));
    attempt.stop.signal.throwIfAborted();
    await this.steps.beforeMoving(counts);
    const before = this.total;
    const unready = filled.length === 0 ? undefined : await this.#move(filled, attempt);
    if (this.total > before) return `${counted(this.total, 'message')} moved to ${to.name}`;
    const problem = silenceOf(from, counts) ?? unready;
    if (problem !== undefined) return problem;
    const namesOf = (some: readonly Count[]) => joinNames(some.map(({ queue }) => queue.name));
    const held = counts.filter(({ isHeld }) => isHeld);
    attempt.stop.signal.throwIfAborted();
    if (held.length > 0)
      return from
        .close()
        .then(() => `these queues on ${from.name} still have a consumer or unacknowledged messages: ${namesOf(held)}`);
    const staying = await this.steps.judgeWithheld?.(counts.map(({ queue }) => queue));
    if (typeof staying === 'string') return staying;
    const quorum = counts.filter(({ queue }) => queue.type === 'quorum');
    const listsLate = hasFeature(from.version, 'user_connections_listed_sooner');
    if (settledAt === undefined || (quorum.length === 0 && !listsLate)) return true;
    const reporting = quorum.filter(
      ({ queue }) => queue.counts?.messages !== (staying?.has(queue.name) ? withheldIn(queue.definition) : 0),
    );
    if (reporting.length > 0) return `these queues on ${from.name} still report messages: ${namesOf(reporting)}`;
    if (from.engine.clock.now() < settledAt) return `the statistics of ${from.name} are not current yet`;
    // Only now does the list have a client that LDAP or a token has let in at the last moment.
    return from.close().then(() => true);
  }

  /** Returns the reason if a queue of the receiving side cannot take its messages now. */
  async #move(filled: readonly Count[], { stop, progressed, ...sessions }: Attempt): Promise<string | undefined> {
    const { from, to } = this;
    // Missing queues and the exchanges for retries are declared over HTTP.
    await borrowPermissions(to, to.vhost, { isClosed: to.record.closed !== undefined });
    const there = await this.#receivers(filled);
    const isReady = ({ queue }: Count) => isServing(there.get(queue.name)?.definition.state ?? 'down');
    const { moving } = sessions;
    const signal = AbortSignal.any([from.engine.signal, stop.signal]);
    const all = filled.reduce((sum, { ready = 0 }) => sum + ready, this.total);
    // An acknowledgement covers all earlier messages of its connection, so those that stay need another.
    const kept = keptIn(from.record);
    const width = filled.some(({ queue }) => kept.has(queue.name)) ? lanes / 2 : lanes;
    const free = [...Array(width).keys()];
    const moveOne = async ({ queue, ready }: Count) => {
      const { name } = queue;
      const lane = free.pop() ?? 0;
      moving.add(name);
      const [reading, writing, receiver] = [sessions.reading[lane], sessions.writing[lane], there.get(name)];
      const holding = sessions.reading[lanes - 1 - lane];
      if (!reading || !writing || !holding || !receiver)
        throw new CheckFailed('the connections of the move have ended');
      const moved = (messages: number, mayExpire: boolean) => {
        this.moved.set(name, (this.moved.get(name) ?? 0) + messages);
        if (mayExpire) this.expiring.add(name);
        progressed();
        from.report(`${this.total} of ${counted(all, 'message')} moved to ${to.name}`);
      };
      // Only a fetch renews the lease of a quorum queue, and it harms no empty one.
      if (Number.isFinite(receiver.expires) && canFetch(receiver) && to.record.closed && !this.moved.has(name)) {
        const found = receiver.counts?.messages ? undefined : await writing.get(name);
        if (found !== undefined) writing.requeue(found.tag);
      }
      // An auto-delete queue would vanish with its consumer.
      const polls = !ready || queue.definition.auto_delete === true;
      const ends = [
        { side: from, session: reading, queue },
        { side: to, session: writing, queue: receiver },
      ] as const;
      const options = { count: ready || 1, polls, signal, progressed, moved };
      const relay = () => relayQueue(...ends, options);
      // Unacknowledged messages count against no length limit. That is how a queue came to exceed it before the move.
      const needsRoom = to.record.role === 'source' && to.record.closed && receiver.refuses && hasLimit(receiver);
      const withRoom = async () => {
        const present = needsRoom ? ((await writing.probe(name))?.ready ?? 0) : 0;
        const count = Math.max(1, Math.min(options.count, receiver.maxLength));
        if (!needsRoom || (present + options.count <= receiver.maxLength && !Number.isFinite(receiver.maxBytes)))
          return relay();
        return whileHolding(ends[1], { ...options, count: present }, () => relayQueue(...ends, { ...options, count }));
      };
      await whileHolding({ ...ends[0], session: holding }, { ...options, count: kept.get(name) ?? 0 }, withRoom);
      this.moved.set(name, this.moved.get(name) ?? 0);
      moving.delete(name);
      free.push(lane);
    };
    let failure: unknown;
    const stopAll = (error: unknown) => {
      failure ??= error;
      stop.abort();
      throw failure;
    };
    const order = filled.filter(isReady).toSorted((one, other) => urgency(other.queue) - urgency(one.queue));
    // A classic queue whose node has died leaves requests open for a minute, or refuses messages.
    const demandQueues = async () => {
      const silence = await this.#findSilent([...moving]);
      if (silence === undefined) return;
      for (const session of [...sessions.reading, ...sessions.writing]) session.destroy();
      throw new Unavailable(silence);
    };
    const ended = new AbortController();
    const watch = async () => {
      for (;;) {
        const before = this.total;
        await from.engine.clock.sleep(3000, ended.signal);
        if (this.total === before) await demandQueues();
      }
    };
    try {
      await Promise.race([mapSideBySide(order, (count) => moveOne(count).catch(stopAll), width), watch()]);
    } catch (error) {
      this.failures++;
      if (error instanceof CheckFailed) await demandQueues();
      throw error;
    } finally {
      ended.abort();
    }
    return silenceOf(
      to,
      filled.filter((count) => !isReady(count)).map((count) => ({ ...count, ready: undefined })),
    );
  }

  async #findSilent(names: readonly string[]): Promise<string | undefined> {
    for (const side of [this.from, this.to]) {
      const view = await readMemberView(side.api, { deadline: 3000 }).catch(asUnknown);
      if (view && !isOfMajority(view)) return `a partition has cut off the node of ${side.name} that the move uses`;
      const queues = await readQueueFacts(side.cluster, side.vhost, names).catch(asUnknown);
      const classic = [...(queues?.values() ?? [])].filter(({ type }) => type === 'classic');
      const silence = silenceOf(
        side,
        classic.map((queue) => ({ queue, ready: queue.counts?.ready })),
      );
      if (silence !== undefined) return silence;
    }
    return undefined;
  }

  async #receivers(filled: readonly Count[]): Promise<QueuesByName> {
    const read = () => readQueueFacts(this.to.cluster, this.to.vhost);
    const found = await read();
    const missing = new Set(filled.map(({ queue }) => queue.name).filter((name) => !found.has(name)));
    return missing.size === 0 ? found : this.steps.declare(missing).then(read);
  }
}

/** A quorum queue with a single active consumer refuses every fetch. */
const canFetch = ({ type, definition }: QueueFacts): boolean => type === 'quorum' && !hasSingleConsumer(definition);

/** What could vanish goes first. Delayed messages go last, because their delay starts again. */
function urgency({ type, expires, messageTtl, deadLetters }: QueueFacts): number {
  if (type === 'quorum' && Number.isFinite(expires)) return 2;
  if (!Number.isFinite(messageTtl)) return 0;
  return deadLetters.exchange === undefined ? 1 : -1;
}

/**
 * Renews the leases of classic queues (`x-expires`) on both sides until the returned function is called, which does it
 * once more. Their own clients are out, and publishing renews nothing. A failed renewal shows in the counts.
 */
export function keepLeases(sides: readonly Side[], queues: readonly QueueFacts[]): () => Promise<void> {
  const leased = queues.filter(({ type, expires }) => type === 'classic' && Number.isFinite(expires));
  const renew = ({ sessions: [session] }: Side) =>
    mapSideBySide(leased, async ({ name }) => session?.probe(name)).catch(() => 'the connection has ended');
  const busy = new Set<Side>();
  const pause = leased.reduce((least, { expires }) => Math.min(least, expires / 3), 2000);
  const timer = setInterval(
    () => {
      for (const side of sides.filter((one) => !busy.has(one))) {
        busy.add(side);
        void renew(side).finally(() => busy.delete(side));
      }
    },
    Math.max(100, pause),
  );
  return async () => {
    clearInterval(timer);
    await Promise.all(sides.filter((one) => !busy.has(one)).map(renew));
  };
}
