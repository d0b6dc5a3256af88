import { type ManagementApi, path } from '../api/management-api.ts';
import { getEffectiveConfiguration } from '../api/nodes.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { asUnknown, CheckFailed, NotFound } from '../errors.ts';
import { type Asked, askQueues, type ToolNode } from './ask-queues.ts';

type Named = { readonly vhost: string; readonly name: string };

export interface ConsumerCounts {
  /** In the order of the queues. Undefined for a queue that gave no answer. */
  readonly counts: readonly (number | undefined)[];
  /** The counts come from the statistics: see `consumerLagMs`. */
  readonly isLagging: boolean;
}

/** Counts consumers, also those that wait behind a single active one. Throws API errors, and CheckFailed without a source. */
export async function countQueueConsumers(
  api: ManagementApi,
  queues: readonly Named[],
  node: ToolNode | undefined,
): Promise<ConsumerCounts> {
  const countOf = node && queues.length > 0 ? await askConsumerCounts(node, queues).catch(asUnknown) : undefined;
  if (countOf) return { counts: queues.map(countOf), isLagging: false };
  return { counts: await mapSideBySide(queues, (queue) => fromStatistics(api, queue)), isLagging: true };
}

/** Like `countQueueConsumers`, but only from the node. Throws the errors of `askQueues`. */
export async function askConsumerCounts(node: ToolNode, queues: Asked): Promise<(queue: Queue) => number | undefined> {
  const answers = await askQueues(node, queues, question);
  return (queue) => answers(queue)?.map(Number)[0];
}

/** Two intervals of the statistics. Assumes the default interval if the server does not show its own to this user. */
export async function consumerLagMs(api: ManagementApi): Promise<number> {
  const environment = await getEffectiveConfiguration(api).catch(asUnknown);
  return 2 * Number(/\{collect_statistics_interval,\s*(\d+)\}/.exec(environment ?? '')?.[1] ?? 5000) + 1000;
}

/** The list of all consumers hides those of other users, and the column `consumers` may be that of a former leader. */
async function fromStatistics(api: ManagementApi, { vhost, name }: Named): Promise<number | undefined> {
  try {
    const { consumer_details: consumers } = asRecord(await api.request('GET', path`queues/${vhost}/${name}`));
    if (Array.isArray(consumers)) return consumers.length;
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    throw error;
  }
  throw new CheckFailed(`HTTP does not report the consumers of queue ${JSON.stringify(name)}`, {
    hint: 'Turn the management statistics on, or let rabbitctl use the node tool over SSH.',
  });
}

/** For a quorum queue, `stat` omits waiting consumers, and `consumers` can be empty if the leader is silent. */
const question = `fun(Q) ->
  integer_to_list(case amqqueue:get_type(Q) of
    rabbit_quorum_queue ->
      {ok, _, C} = rabbit_fifo_client:stat(amqqueue:get_pid(Q)),
      max(C, length(rabbit_amqqueue:consumers(Q)));
    rabbit_stream_queue -> proplists:get_value(consumers, rabbit_stream_queue:info(Q, [consumers]));
    _ -> proplists:get_value(consumers, rabbit_amqqueue:info(Q, [consumers]))
  end)
end`;
