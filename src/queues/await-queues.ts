import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { stopwatch } from '../async/clock.ts';
import { poll } from '../async/poll.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { isTemporary } from '../cluster/retry.ts';
import { CheckFailed, CliError, DataError, TimedOut } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { andMore } from '../text/first-few.ts';
import type { ToolNode } from './ask-queues.ts';
import { consumerLagMs, countQueueConsumers } from './consumer-counts.ts';
import { type CountedQueue, countMessages, quorumCountLagMs } from './message-counts.ts';
import { type Emptiness, proveEmpty } from './prove-empty.ts';
import { isServing } from './shards.ts';

export interface QueueWait {
  readonly vhost: string;
  /** One name, or a pattern. */
  readonly selection: string | RegExp;
  readonly empty: boolean;
  /** At least so many; 0 means none. */
  readonly consumers: number | undefined;
  readonly limitMs: number;
  readonly apiOnly: boolean;
  readonly signal: AbortSignal;
  note(line: string): void;
}

/**
 * Waits until all selected queues meet the conditions, also through an outage. A count that may lag must hold for as
 * long as it can lag. Throws TimedOut, DataError if nothing is selected, CheckFailed if no source has the count, and
 * lasting errors of the API.
 */
export async function awaitQueues(cluster: Cluster, wait: QueueWait): Promise<void> {
  const observer = new QueueObserver(cluster, wait);
  let reasons: readonly string[] = ['the server has not answered'];
  let heldFor: (() => number) | undefined;
  let sinceNote: (() => number) | undefined;
  let notedHold = false;
  const attempt = async (signal: AbortSignal) => {
    // Read before the request, so that a slow answer does not count as time in which the condition held.
    const held = heldFor?.() ?? 0;
    const { unmet, lagMs } = await observer.look(signal).catch(asOutage);
    if (unmet.length === 0 && held >= lagMs) return true;
    heldFor = unmet.length === 0 ? (heldFor ?? stopwatch()) : undefined;
    reasons =
      unmet.length > 0
        ? unmet
        : [`the counts in the management statistics lag, so the condition must hold for ${lagMs / 1000} s`];
    // A note about a lagging count is corrected sooner.
    if (!signal.aborted && (sinceNote === undefined || sinceNote() >= noteEveryMs || (notedHold && !heldFor))) {
      notedHold = heldFor !== undefined;
      const others = reasons.length > 1 ? ` (and ${counted(reasons.length - 1, 'other')})` : '';
      wait.note(visible(`Waiting: ${reasons[0]}${others}`));
      sinceNote = stopwatch();
    }
    return false;
  };
  if (await poll(attempt, wait.limitMs, wait.signal)) return;
  const [first, ...others] = reasons.map(visible);
  throw new TimedOut(`timed out after ${wait.limitMs / 1000} s: ${first}`, {
    hint: [...others.slice(0, 10), ...andMore(others.length - 10), 'To wait longer, raise --timeout.'].join('\n'),
  });
}

const noteEveryMs = 30_000;

interface Look {
  /** A sentence for each queue that does not meet the conditions. */
  readonly unmet: readonly string[];
  /** How old the counts can be. */
  readonly lagMs: number;
}

function asOutage(error: unknown): Look {
  if (error instanceof CliError && isTemporary(error)) return { unmet: [error.message], lagMs: 0 };
  throw error;
}

class QueueObserver {
  /** Decided by the first call: a machine may ban an address after repeated failures to log in. */
  #hasTool: boolean | undefined;
  #consumerLagMs: number | undefined;
  /** Every queue seen so far. One that is no longer listed has the time since then. */
  readonly #known = new Map<string, (() => number) | undefined>();

  private readonly cluster: Cluster;
  private readonly wait: QueueWait;

  constructor(cluster: Cluster, wait: QueueWait) {
    this.cluster = cluster;
    this.wait = wait;
    if (wait.apiOnly) this.#hasTool = false;
  }

  async look(signal: AbortSignal): Promise<Look> {
    const { api } = this.cluster;
    const { vhost, selection, empty, consumers: wanted } = this.wait;
    const node = empty ? this.#toolNode(signal) : undefined;
    const counting = countMessages(api, { vhost, named: selection, node, acceptsLag: empty });
    const queues = await mapNotFound(counting, noSuchVhost(vhost));
    const answers = await proveEmpty(api, { vhost, count: async () => queues });
    const obstacles = queues.flatMap((queue) => this.#obstacle(queue, answers.get(queue.name)) ?? []);
    const unmet = [...this.#changes(queues), ...obstacles];
    if (queues.length + unmet.length === 0) unmet.push(this.#absence());
    const lagMs = queues.some(({ isLagging }) => isLagging) ? quorumCountLagMs : 0;
    if (wanted === undefined || unmet.length > 0) return { unmet, lagMs };

    const named = queues.map(({ name }) => ({ vhost, name }));
    const { counts, isLagging } = await countQueueConsumers(api, named, await this.#toolNode(signal)?.());
    for (const [index, { name }] of queues.entries()) {
      const count = counts[index];
      if (count === undefined) unmet.push(`${shown(name)} does not report its consumers`);
      else if (wanted === 0 ? count > 0 : count < wanted)
        unmet.push(`${shown(name)} has ${counted(count, 'consumer')}`);
    }
    if (!isLagging) return { unmet, lagMs };
    this.#consumerLagMs ??= await consumerLagMs(api);
    return { unmet, lagMs: Math.max(lagMs, this.#consumerLagMs) };
  }

  #obstacle({ name, type, state }: CountedQueue, answer: Emptiness | undefined): string | undefined {
    if (answer === undefined || answer.is === 'empty') return undefined;
    if (!isServing(state)) return `${shown(name)} ${answer.reason}`;
    // The caller lets a lagging 0 hold.
    if (!this.wait.empty || (answer.is === 'unknown' && answer.isLagging)) return undefined;
    if (type === 'stream' && this.#hasTool === false) {
      throw new CheckFailed(`HTTP has no current count of the messages in stream ${JSON.stringify(name)}`, {
        hint: 'Consumers do not empty a stream. Select only queues, or let rabbitctl use the node tool over SSH.',
      });
    }
    const stay = type === 'stream' && answer.is === 'not empty' ? ', and consumers do not empty a stream' : '';
    return `${shown(name)} ${answer.reason}${stay}`;
  }

  /** The counts of a new queue have yet to hold. A list can miss a queue for a moment while its node stops or starts. */
  #changes(queues: readonly CountedQueue[]): readonly string[] {
    const known = this.#known;
    const listed = new Set(queues.map(({ name }) => name));
    const added = [...listed].filter((name) => known.size > 0 && (!known.has(name) || known.get(name) !== undefined));
    for (const name of new Set([...known.keys(), ...listed]))
      known.set(name, listed.has(name) ? undefined : (known.get(name) ?? stopwatch()));
    const gone = [...known].filter(([, since]) => since !== undefined && since() < quorumCountLagMs);
    return [
      ...added.map((name) => `${shown(name)} has just appeared`),
      ...gone.map(([name]) => `${shown(name)} is no longer listed`),
    ];
  }

  /** A consumer may yet declare its queue. Otherwise this throws, so that a mistyped name does not pass for empty. */
  #absence(): string {
    const { vhost, selection, consumers } = this.wait;
    const what = typeof selection === 'string' ? shown(selection) : `queue that matches ${selection.source}`;
    const problem = `vhost "${vhost}" has no ${what}`;
    if (consumers) return problem;
    throw new DataError(problem, { hint: `To list its queues: ${commandToType('list_queues', ['name'], { vhost })}` });
  }

  #toolNode(signal: AbortSignal): (() => Promise<ToolNode>) | undefined {
    if (this.#hasTool === false) return undefined;
    return async () => {
      const node = await this.cluster.answering();
      return {
        name: node.name,
        tool: async (tool, words, options) => {
          this.#hasTool ??= false;
          const output = await node.tool(tool, words, { ...options, signal });
          this.#hasTool = true;
          return output;
        },
      };
    };
  }
}

const shown = (name: string): string => `queue ${JSON.stringify(name)}`;
