import { convertsAmqp10, isFromAmqp10 } from '../../amqp/amqp10.ts';
import { countQueue } from '../../amqp/count-queue.ts';
import { HeldMessages } from '../../amqp/held-messages.ts';
import { LowMemory, MemoryGuard } from '../../amqp/memory-guard.ts';
import { countForSearch, describeShortRead, progressNotes, searchInParts } from '../../amqp/search.ts';
import type { AmqpSession, Delivery } from '../../amqp/session.ts';
import { fitsDefaultExchange } from '../../amqp/way-in.ts';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { commandToType } from '../../text/advice.ts';
import { allowsLoss, blocker } from './checks.ts';
import { moveOptionsOf } from './move-run.ts';
import { type OriginFacts, originOf } from './origins.ts';

/** The bytes that a plan advises to hold if the broker's free memory is unknown. */
const modestBytes = 100 * 2 ** 20;

interface Counted {
  readonly tally?: Tally;
  readonly memory: readonly RunFinding[];
  readonly keepsOrder?: boolean;
  /** With --filter: what other clients keep from the search, and how many messages are on their last delivery. */
  readonly taken?: string | undefined;
  readonly atLimit?: number;
}

/**
 * Reads the source up to the limit, which counts only the messages that can return, and gives all back. There is no
 * tally if the broker lacks the memory. Throws the errors of AMQP.
 */
export async function countOrigins(
  cluster: Cluster,
  options: RunOptions,
  source: QueueFacts,
  facts: OriginFacts,
  signal: AbortSignal,
  note?: (line: string) => void,
): Promise<Counted> {
  const { vhost, filter, limit = Number.POSITIVE_INFINITY } = moveOptionsOf(options);
  const queue = { name: source.name, type: source.type };
  const refusal = (problem: string, fitting: number) => {
    if (filter) return { memory: [blocker(problem, searchInParts(vhost, source.name, fitting))] };
    const part = commandToType('move-messages', ['run', source.name], {
      vhost,
      'to-origin': true,
      limit: String(fitting),
      'amqp-url': cluster.amqpUrl,
      'allow-message-loss': allowsLoss(options),
    });
    const advice =
      fitting > 0
        ? `Return them in parts: ${part}`
        : 'Move the messages with --to instead, which holds only one batch in memory.';
    return { memory: [blocker(problem, advice)] };
  };
  const guard = await MemoryGuard.open(cluster.api, vhost, queue);
  const session = await connect(cluster, vhost);
  const held = new HeldMessages(session, source, guard, signal, facts.version);
  const tally = new Tally(facts);
  try {
    const { ready, taken }: Awaited<ReturnType<typeof countForSearch>> = await (filter ? countForSearch : countQueue)(
      session,
      cluster,
      vhost,
      queue,
    );
    const risk = await guard.risk(filter ? ready : Math.min(ready, limit));
    // A search may reach its limit early, and otherwise the guard stops it in time.
    if (risk?.fitting !== undefined && !(filter && limit < ready)) return refusal(risk.text, risk.fitting);
    if (risk && risk.fitting === undefined && guard.messageBytes !== undefined)
      return refusal(risk.text, Math.floor(modestBytes / guard.costOf(guard.messageBytes)));
    const showProgress = progressNotes(note, ready);
    for await (const message of held.read(ready, () => ({ missing: limit - tally.found, skipped: tally.skipped }))) {
      tally.add(message);
      if (tally.found === limit) break;
      if (tally.searched % 100 === 0) showProgress(tally.searched, tally.found);
    }
    const keepsOrder = await held.secureOrder({ maySpendDeliveries: filter !== undefined });
    const memory = risk && risk.fitting === undefined ? [notChecked(risk.text)] : [];
    const short = filter && tally.found < limit ? describeShortRead(source.name, tally.searched, ready) : undefined;
    return { tally, memory, keepsOrder, taken: taken ?? short, atLimit: held.atLimit };
  } catch (error) {
    if (!(error instanceof LowMemory)) throw error;
    return refusal(error.message, Math.floor((filter ? tally.searched : tally.found) / 2));
  } finally {
    await held.giveBack();
  }
}

/** Opens a connection that the caller closes. Throws like `openAmqp`. */
export async function connect(cluster: Cluster, vhost: string, signal?: AbortSignal): Promise<AmqpSession> {
  const { openAmqp } = await import('../../amqp/open.ts');
  // The run reports an alarm itself.
  return openAmqp(cluster, { vhost, name: 'rabbitctl (move-messages)', url: cluster.amqpUrl, signal, warn: () => {} });
}

export interface Group {
  readonly queue: string;
  readonly reason: string;
  messages: number;
  bytes: number;
  /** How many get their expiration back. */
  waiting: number;
  needsEntrance: boolean;
}

/** Counts messages by origin and reason, and those that stay by cause. */
export class Tally {
  found = 0;
  skipped = 0;
  /** Among those that can return. */
  fromAmqp10 = 0;
  readonly #facts: OriginFacts;
  readonly #groups = new Map<string, Group>();
  readonly #causes = new Map<string, number>();
  readonly #advised = new Set<string | undefined>();

  constructor(facts: OriginFacts) {
    this.#facts = facts;
  }

  get searched(): number {
    return this.found + this.skipped;
  }

  add(message: Delivery): void {
    if (this.#facts.matches?.(message) === false) return void this.skipped++;
    const origin = originOf(message, this.#facts);
    if ('cause' in origin) {
      this.#causes.set(origin.cause, (this.#causes.get(origin.cause) ?? 0) + 1);
      this.#advised.add(origin.to);
      this.skipped++;
      return;
    }
    const { queue, reason, exchange, routingKey, expiration } = origin;
    const key = JSON.stringify([queue, reason]);
    const group = this.#groups.getOrInsert(key, {
      queue,
      reason,
      messages: 0,
      bytes: 0,
      waiting: 0,
      needsEntrance: false,
    });
    group.messages++;
    group.bytes += message.body.length;
    group.needsEntrance ||= exchange !== '' || !fitsDefaultExchange(queue, { ...message, routingKey });
    if (expiration !== undefined) group.waiting++;
    if (isFromAmqp10(message) && convertsAmqp10(this.#facts.version)) this.fromAmqp10++;
    this.found++;
  }

  get groups(): readonly Group[] {
    return [...this.#groups].toSorted(([one], [other]) => one.localeCompare(other)).map(([, group]) => group);
  }

  get staying(): readonly { readonly cause: string; readonly messages: number }[] {
    return [...this.#causes].map(([cause, messages]) => ({ cause, messages }));
  }

  /** The queue in which all staying messages belong, if there is one. */
  get targetOfStaying(): string | undefined {
    return this.#advised.size === 1 ? [...this.#advised][0] : undefined;
  }
}
