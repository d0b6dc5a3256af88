// A run that asks its quorum queues for their counts is faster than the statistics, which are then wrong in both
// directions. So it either asks for every count, or waits once until the statistics have caught up and uses only those.

import type { Queue } from '../../api/queues.ts';
import { stopwatch } from '../../async/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { amqpShowsAll, type Counts, countByTool, countOverAmqp } from '../../queues/rules/quick-counts.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { awaitQuorumCounts, readPolicies } from './counts.ts';
import { isSilent, type MigrationRun, type QueuesByName, quorumCountSeconds } from './migration-run.ts';
import { isTemporary, temporaryName } from './plan/record.ts';
import { isKept, isLeased, typesOf } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';
import { briefly, withAmqp } from './ready-counts.ts';

export type CountWay = 'tool' | 'amqp';

export interface Reach {
  readonly version: string;
  readonly hasTool: boolean;
  readonly hasAmqp: boolean;
  readonly roundTripSeconds: number;
}

/** Each count over AMQP costs a login and five requests in a row for each empty queue. */
const amqpAtMost = { queues: 4, roundTripSeconds: 0.02, messages: 2000 };

/** Returns the ways in which a run in place can count these queues from its first count to its last. */
export function waysToCount(queues: readonly PlannedQueue[], reach: Reach): readonly CountWay[] {
  const { version, hasTool, hasAmqp, roundTripSeconds } = reach;
  // A lease could run out during a wait for the statistics that the run did not expect.
  if (!queues.some((queue) => typesOf(queue).from === 'quorum') || queues.some(isLeased)) return [];
  if (hasFeature(version, 'bindings_lost_with_node')) return [];
  const showsAll = (queue: PlannedQueue) => {
    const { from, to } = typesOf(queue);
    return (
      !isKept(queue) &&
      Number(queue.messages) <= amqpAtMost.messages &&
      amqpShowsAll({ type: from, arguments: queue.oldArguments }, queue.before.definition ?? {}, version) &&
      amqpShowsAll({ type: to, arguments: queue.arguments }, queue.after.definition ?? {}, version)
    );
  };
  const isCheap = queues.length <= amqpAtMost.queues && roundTripSeconds <= amqpAtMost.roundTripSeconds;
  return [
    ...(hasTool ? (['tool'] as const) : []),
    ...(hasAmqp && isCheap && queues.every(showsAll) ? (['amqp'] as const) : []),
  ];
}

/** A count over AMQP takes less than this. */
const quickToolMs = 100;

/** Finds the ways before the lock-out, the quickest first. `run.expiries` tells whether the node tool answers. */
export async function prepareDirectCounts(run: MigrationRun): Promise<DirectCounts | undefined> {
  const { cluster, version, record, expiries, countReady } = run;
  const reach = { version, hasTool: expiries !== undefined, hasAmqp: countReady !== undefined, roundTripSeconds: 0 };
  if (waysToCount(record.queues, reach).length === 0) return undefined;
  const ways = waysToCount(record.queues, { ...reach, roundTripSeconds: await run.roundTrip() });
  const elapsed = stopwatch();
  const isToolSlow = ways.length > 1 && !((await askTool(cluster, [])) && elapsed() < quickToolMs);
  return new DirectCounts(run, isToolSlow ? ways.toReversed() : ways);
}

/** Undefined if the node tool fails or is slow. */
const askTool = (cluster: Cluster, queues: readonly Queue[]): Promise<Counts | undefined> =>
  briefly(async (signal) => {
    const node = await cluster.answering();
    return countByTool(
      { name: node.name, tool: (tool, words, options) => node.tool(tool, words, { ...options, signal }) },
      queues,
    );
  }, toolPatience);

/** Seconds. A leader on a node that has just failed does not answer at all. */
const toolPatience = 5;

export class DirectCounts {
  /** Undefined while the run uses the statistics. */
  way: CountWay | undefined;
  #caughtUp: Promise<void> | undefined;

  readonly run: MigrationRun;
  readonly ways: readonly CountWay[];

  constructor(run: MigrationRun, ways: readonly CountWay[]) {
    this.run = run;
    this.ways = ways;
  }

  /** Takes the first way that counts all queues of the run. Returns false if none does. Nothing may have moved yet. */
  async begin(): Promise<boolean> {
    const names = this.#names();
    const listed = await this.run.answeringQueues(names);
    for (const way of this.ways) {
      const counts = await this.#ask(way, listed, names);
      if (counts === undefined || (way === 'amqp' && Math.max(...counts.values()) > amqpAtMost.messages)) continue;
      this.way = way;
      return true;
    }
    return false;
  }

  /** Lists the queues, and gives the named quorum queues counts that include all that the run has done. */
  async correct(list: () => Promise<QueuesByName>, names: readonly string[]): Promise<QueuesByName> {
    await this.#caughtUp;
    const listed = await list();
    if (this.way === undefined) return listed;
    const counts = await this.#ask(this.way, listed, names);
    if (counts === undefined) return this.giveUp().then(list);
    const corrected = new Map(listed);
    for (const [name, messages] of counts) corrected.set(name, { ...listed.get(name), messages });
    return corrected;
  }

  /** Afterwards the statistics include all that the run has done. */
  giveUp(): Promise<void> {
    const message = `a quorum queue could not be counted directly, so the run waits ${quorumCountSeconds} s for the management statistics`;
    if (this.way !== undefined) this.run.engine.emit({ event: 'note', message });
    this.way = undefined;
    this.#caughtUp ??= awaitQuorumCounts(this.run);
    return this.#caughtUp;
  }

  #names(): readonly string[] {
    return this.run.record.queues.flatMap(({ name }) => [
      name,
      temporaryName(name, 'holding'),
      temporaryName(name, 'expired'),
    ]);
  }

  /** Undefined unless each of the named quorum queues that runs has given a count. */
  async #ask(way: CountWay, listed: QueuesByName, names: readonly string[]): Promise<Counts | undefined> {
    const { run } = this;
    const running = (some: readonly string[]) =>
      some.filter((name) => listed.get(name)?.type === 'quorum' && !isSilent(listed, name));
    const known = await run.lists.share('counts', async () => new Map<string, number>());
    const open = running(names).filter((name) => !known.has(name));
    if (open.length > 0) {
      const queuesOf = (some: readonly string[]) => some.flatMap<Queue>((name) => listed.get(name) ?? []);
      const answers = await (way === 'tool'
        ? askTool(run.cluster, queuesOf(running([...new Set([...open, ...this.#names()])])))
        : this.#askOverAmqp(queuesOf(open)));
      run.engine.signal.throwIfAborted();
      if (!open.every((name) => answers?.has(name))) return undefined;
      for (const [name, count] of answers ?? []) known.set(name, count);
    }
    const wanted = new Set(running(names));
    return new Map([...known].filter(([name]) => wanted.has(name)));
  }

  async #askOverAmqp(queues: readonly Queue[]): Promise<Counts | undefined> {
    const { run } = this;
    const { vhost, access } = run.record;
    const { clock, signal } = run.engine;
    // The consumer of the count must not take a message from a client.
    if (access === undefined && !queues.every(isTemporary)) return undefined;
    const policyOf = await readPolicies(run, vhost);
    if (!queues.every((queue) => amqpShowsAll(queue, policyOf(queue), run.version))) return undefined;
    return withAmqp(run.cluster, vhost, signal, async (session) => {
      const counts = new Map<string, number>();
      for (const { name = '' } of queues) {
        // A queue notices a moment later that the channel of a client or shovel has ended.
        for (let tries = 5; tries > 0 && (await session.probe(name))?.consumers; tries--)
          await clock.sleep(100, signal);
        const count = await countOverAmqp(session, name);
        if (count === undefined) break;
        counts.set(name, count);
      }
      return counts;
    });
  }
}
