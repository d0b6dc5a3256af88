// The statistics show a consumer only some seconds after it has subscribed. A queue knows it at once.

import type { Queue } from '../api/queues.ts';
import { collectItems, type Items } from '../async/items.ts';
import type { Context } from '../cli/declaration/context.ts';
import { invokedTool } from '../cli/process/program.ts';
import { hasOnlyOneUrl } from '../cli/running/http-alone.ts';
import type { Settings } from '../config/settings.ts';
import { asUnknown, TimedOut, Unavailable } from '../errors.ts';
import type { ToolNode } from '../queues/ask-queues.ts';
import { askConsumerCounts } from '../queues/consumer-counts.ts';

type AskingContext = Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'note' | 'reportGap'> & {
  readonly flags: object;
};

/** With --all-vhosts, the lists of all virtual hosts have one view of the API, and share one question. */
const sharedAnswers = new WeakMap<object, ReturnType<typeof askConsumerCounts>>();

/** Returns the current counts of these queues, in one call of a node. Undefined if no node can be asked. */
export async function currentConsumers(
  { cluster, settings, flags, note, reportGap }: AskingContext,
  queues: readonly Queue[],
): Promise<readonly (number | undefined)[] | undefined> {
  if (queues.length === 0 || !mayReachNode(settings)) return undefined;
  const node = await cluster.answering();
  const isShared = 'all-vhosts' in flags && flags['all-vhosts'] === true;
  // A queue on a frozen node never answers.
  const deadline = isShared ? 1000 * (settings.timeout.value ?? 60) : 10_000 + 5 * queues.length;
  const tool: ToolNode['tool'] = (name, words, options) => node.tool(name, words, { ...options, deadline });
  const ask = () => askConsumerCounts({ name: node.name, tool }, isShared ? 'all' : queues);
  const countOf = await (isShared ? sharedAnswers.getOrInsertComputed(cluster.api, ask) : ask()).catch(
    (error: Error) => {
      asUnknown(error);
      const problem = `a consumer that has just subscribed may not be counted: ${error.message}`;
      // Without a working login on the machine, the statistics are all that there is.
      if (error instanceof TimedOut) reportGap(new Unavailable(problem));
      else note(`Warning: ${problem}`);
      return undefined;
    },
  );
  return countOf && queues.map(countOf);
}

/** Asks the queues whose statistics show no consumer. They need `state` and `consumers`. */
export async function* confirmingZeros(context: AskingContext, listed: Items<Queue>): Items<Queue> {
  const all = await collectItems(listed);
  const idle = all.filter(
    ({ consumers, state }) => !consumers && !['down', 'stopped', 'crashed'].includes(state ?? ''),
  );
  const counts = new Map((await currentConsumers(context, idle))?.map((count, at) => [idle[at], count]));
  yield all.map((queue) => (counts.has(queue) ? ({ ...queue, consumers: counts.get(queue) } as Queue) : queue));
}

/** A URL alone may be a load balancer's, where an attempt to log in only costs time. */
export function mayReachNode(settings: Settings): boolean {
  if (settings.apiOnly.value) return false;
  const [{ api, ssh }] = settings.nodes;
  const isBareUrl = hasOnlyOneUrl(settings) && api.url.origin !== 'built in' && ssh.host.origin.startsWith('host of ');
  // Links are usually installed on the broker's own machine.
  return !isBareUrl || (ssh.host.value === undefined && invokedTool() !== undefined);
}
