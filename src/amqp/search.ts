import { getQueueCounts, type Queue } from '../api/queues.ts';
import { stopwatch, systemClock } from '../async/clock.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { CheckFailed, UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { quorumCountLagMs } from '../queues/message-counts.ts';
import { policyDefinitionOf, readVhostPolicies } from '../queues/rules/policy.ts';
import { factsOf, type QueueFacts } from '../queues/rules/queue-facts.ts';
import { hasSingleConsumer } from '../queues/single-consumer.ts';
import { commandToType } from '../text/advice.ts';
import { countQueue, describeWithheld } from './count-queue.ts';
import { disorderText, HeldMessages } from './held-messages.ts';
import { LowMemory, type MemoryGuard } from './memory-guard.ts';
import type { MessageFilter } from './message-filter.ts';
import type { Chunk } from './read-queue.ts';
import type { AmqpSession, Delivery } from './session.ts';

export interface SearchRequest {
  readonly vhost: string;
  readonly queue: string;
  readonly filter: MessageFilter;
  /** The search ends at this many matches. */
  readonly limit: number | undefined;
  /** `remove` will be called. */
  readonly removes: boolean;
  /** Omits remarks, but no warnings. */
  readonly isQuiet: boolean;
}

export interface ReadContext {
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
  readonly interactive: boolean;
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/**
 * Finds messages in a classic or quorum queue. The broker holds all that were read until `close`, because a message that
 * was requeued earlier would be delivered again. Ask `searchLosses` first.
 */
export class Search {
  /** The messages that the queue had at the start. */
  ready = 0;
  searched = 0;
  matched = 0;
  /** What the queue does not deliver to the search. */
  unseen: string | undefined;
  readonly #session: AmqpSession;
  readonly #request: SearchRequest;
  readonly #context: ReadContext;
  #held: HeldMessages | undefined;
  /** The matches that were yielded and not removed, if the request removes them. */
  #found: Delivery[] = [];
  #hasRemoved = false;

  constructor(session: AmqpSession, request: SearchRequest, context: ReadContext) {
    this.#session = session;
    this.#request = request;
    this.#context = context;
  }

  /** Yields the matches. `definition` is from `findQueue`. Throws like `HeldMessages.read`, the filter and the API. */
  async *read(definition: Queue, guard: MemoryGuard): AsyncGenerator<Chunk, void> {
    const { vhost, queue, filter, limit = Number.POSITIVE_INFINITY, isQuiet } = this.#request;
    const { signal, note } = this.#context;
    const { facts, version } = await this.#survey(definition, guard);
    const held = new HeldMessages(this.#session, facts, guard, signal, version);
    this.#held = held;
    const showProgress = progressNotes(isQuiet ? undefined : note, this.ready);
    // The batches double, so an early match spares most messages their redelivery.
    const wanted = () => ({ missing: Math.max(limit - this.matched, this.searched, 16), skipped: 0 });
    try {
      for await (const { deliveries, endsBatch } of held.chunks(this.ready, wanted)) {
        const matches: Delivery[] = [];
        for (const delivery of deliveries) {
          if (this.matched + matches.length === limit) break;
          if (filter(delivery)) matches.push(delivery);
          this.searched++;
        }
        this.matched += matches.length;
        if (this.#request.removes) this.#found.push(...matches);
        showProgress(this.searched, this.matched);
        yield { deliveries: matches, endsBatch };
        if (endsBatch && this.matched === limit) break;
      }
    } catch (error) {
      if (error instanceof LowMemory)
        Object.assign(error, { hint: `${this.summary}\n${searchInParts(vhost, queue, this.searched)}` });
      throw error;
    }
    if (this.matched < limit) this.unseen ??= describeShortRead(queue, this.searched, this.ready);
    if (!(await held.secureOrder({ maySpendDeliveries: true }))) note(`Warning: ${disorderText(queue)}.`);
  }

  get summary(): string {
    const { searched, ready, matched } = this;
    const part = searched < ready ? `${searched} of ${counted(ready, 'message')}` : counted(searched, 'message');
    return `Searched ${part} in queue "${this.#request.queue}", and found ${matched}.`;
  }

  /** Removes the matches that were yielded. With `rejects`, the queue dead-letters them. */
  remove(rejects = false): void {
    this.#hasRemoved ||= this.#found.length > 0;
    for (const match of this.#found.splice(0)) this.#held?.remove(match, rejects);
  }

  /** Requeues all that was not removed, and closes the session. True if the broker has confirmed that. */
  async close(): Promise<boolean> {
    // If this fails, the close reports the failure.
    if (this.#hasRemoved) await this.#session.flushAcks(this.#request.queue).catch(() => undefined);
    return this.#held?.giveBack() ?? this.#session.close();
  }

  async #survey(definition: Queue, guard: MemoryGuard) {
    const { vhost, queue: name } = this.#request;
    const { cluster, signal, note, confirm } = this.#context;
    const queue = { ...definition, name };
    const isQuorum = queue.type === 'quorum';
    if (isQuorum && hasSingleConsumer(queue))
      throw new CheckFailed(`quorum queue "${name}" has a single active consumer, so rabbitctl cannot search it`, {
        hint: `Stop its consumers, and search the messages in another queue: ${commandToType('move-messages', ['run', name], { vhost, to: 'QUEUE' })}`,
      });
    const [{ rabbitmq: version }, policies, withheld] = await Promise.all([
      cluster.version(),
      isQuorum ? readVhostPolicies(cluster.api, vhost) : undefined,
      isQuorum ? describeWithheld(cluster, vhost, name, signal, 'search') : undefined,
    ]);
    const facts = factsOf(queue, policies ? policyDefinitionOf(queue, policies, version) : {}, version);
    const { ready, taken } = await countForSearch(this.#session, cluster, vhost, facts);
    [this.ready, this.unseen] = [ready, taken ?? withheld];
    if (facts.delaysReturns) note(`Warning: ${delayText(name)}.`);
    const risk = await guard.risk(this.ready);
    if (risk !== undefined) {
      const isBlind = risk.fitting === undefined;
      note(
        `Warning: ${risk.text} The search ${isBlind ? 'cannot stop before the memory alarm begins' : 'stops when memory runs short'}.`,
      );
      // As in a dump, a script may go on if the guard can stop it in time, or if the estimate is only the worst case.
      const asks = this.#context.interactive || (isBlind && guard.messageBytes !== undefined);
      if (asks && !(await confirm('Search the queue?'))) throw new UsageError('not confirmed, so nothing was read');
    }
    return { facts, version };
  }
}

/** Counts the ready messages, and says what other clients keep from a search. Call it before reading. Throws like `countQueue`. */
export async function countForSearch(
  session: AmqpSession,
  cluster: Cluster,
  vhost: string,
  { name, type }: Pick<QueueFacts, 'name' | 'type'>,
): Promise<{ readonly ready: number; readonly taken?: string }> {
  for (const elapsed = stopwatch(); ; await systemClock.sleep(500)) {
    const { ready, consumers } = await countQueue(session, cluster, vhost, { name, type });
    if (consumers > 0)
      return {
        ready,
        taken: `queue "${name}" has ${counted(consumers, 'consumer')}, and the search lacks the messages that they take or hold`,
      };
    // A client can hold messages without a consumer, as another search does. The counts of a quorum queue are late.
    const counts = await getQueueCounts(cluster.api, vhost, name);
    const { messages, messages_ready: listed = ready, messages_unacknowledged: held } = counts;
    const mayCatchUp = type === 'quorum' && elapsed() <= quorumCountLagMs;
    if (messages === undefined || held === undefined) {
      if (mayCatchUp) continue;
      return {
        ready,
        taken: `queue "${name}" does not report its unacknowledged messages, so the search may lack some`,
      };
    }
    const lacking = Math.min(held, messages - ready);
    if (mayCatchUp && (lacking > 0 || listed > ready)) continue;
    if (lacking <= 0) return { ready };
    return {
      ready,
      taken: `the search lacks ${counted(lacking, 'message')} of queue "${name}" that another connection holds unacknowledged`,
    };
  }
}

/** For a search that has not reached its limit. Undefined if it has read all that it counted. */
export const describeShortRead = (queue: string, searched: number, ready: number): string | undefined =>
  searched < ready
    ? `the search got only ${searched} of ${counted(ready, 'message')} of queue "${queue}": another client took the rest, or they expired`
    : undefined;

/** Returns a function that writes a line every few seconds. */
export function progressNotes(note: ((line: string) => void) | undefined, total?: number) {
  let elapsed = stopwatch();
  return (searched: number, matched: number): void => {
    if (elapsed() < 3000) return;
    elapsed = stopwatch();
    note?.(
      `Searched ${searched}${total === undefined ? '' : ` of ${total}`} messages so far, and found ${matched} ...`,
    );
  };
}

/** The advice for a queue of which the broker can hold only `fitting` messages. */
export const searchInParts = (vhost: string, queue: string, fitting: number): string =>
  `To search it in parts, move its first messages to another queue: ${commandToType('move-messages', ['run', queue], { vhost, to: 'QUEUE', limit: String(Math.max(1, fitting)) })}`;

/** Before 4.3, rabbit_fifo forgets to watch the cancelled consumers of an unreachable node. A new leader watches all. */
export const strandedAdvice = (): string =>
  `If a node failed during an earlier search, a quorum queue before 4.3 can keep the searched messages unacknowledged. Start that node, and then give the queue a new leader: ${commandToType('restart-node', ['LEADER'])}`;

export const delayText = (queue: string): string =>
  `queue "${queue}" has a delayed retry for requeued messages, so it delays each message that a search reads`;
