// The messages that end with a node. Only classic queues have such messages.

import { listQueues, type Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { type Clock, systemClock } from '../async/clock.ts';
import type { Node } from '../cluster/cluster.ts';
import { hasNotConnected, requireConnection } from '../cluster/tool-connection.ts';
import { hiddenVhosts } from '../cluster/visibility.ts';
import { asUnknown, CheckFailed, CliError, Interrupted } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { decodeObjectKey, objectKey } from '../text/object-key.ts';

/**
 * What happens to the node. `drain` only disconnects its clients. `leave` does the same, and omits the queues that are
 * lost with the node as a whole. In `stop-all`, no other node keeps a mirror or a consumer.
 */
export type Stop = 'drain' | 'leave' | 'stop' | 'stop-all';

export interface Backlog {
  readonly vhost: string;
  readonly name: string;
  /** How many are lost; undefined if the queue does not say. */
  readonly messages: number | undefined;
  /** `the queue is not durable`. */
  readonly reason: string;
  readonly hasConsumers: boolean;
  readonly isAutoDelete: boolean;
}

/** A queue as the node that stops sees it. */
export interface ExposedQueue {
  readonly vhost: string;
  readonly name: string;
  readonly isLocal: boolean;
  readonly isDurable: boolean;
  readonly isAutoDelete: boolean;
  /** Its policy has ha-promote-on-shutdown = always. */
  readonly promotesAny: boolean;
  /** These two count the mirrors on other nodes. */
  readonly mirrors: number;
  readonly synchronised: number;
  /** Undefined if the queue gave no answer. */
  readonly counts: Counts | undefined;
}

interface Counts {
  readonly messages: number;
  readonly persistent: number;
  readonly unacknowledged: number;
  /** Grows with each message that the queue receives. */
  readonly received: number;
  readonly consumers: number;
  readonly consumersElsewhere: number;
}

export interface BacklogRequest {
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
  /** Returns the queue as it will be at the time of the stop, or undefined if it is no classic queue by then. */
  readonly foresee?: ((queue: ExposedQueue) => ExposedQueue | undefined) | undefined;
  /** Whether the statistics stand in after this failure of the node tool. By default they always do. */
  readonly allowsStatistics?: (error: CliError) => boolean;
}

/** A message that leaves its queue within this time is passing through. */
const patienceSeconds = 3;

/**
 * Returns the waiting messages that a stop or drain of the node would delete, largest first. One question to the node
 * settles it unless such a queue has messages; those are then watched for up to 3 s. A node that is down, or whose
 * application is stopped, has none. Throws ToolCannotConnect, CheckFailed and the errors of `Node.tool`.
 */
export async function findBacklogs(
  node: Pick<Node, 'name' | 'tool' | 'api'>,
  stop: Stop,
  { clock = systemClock, signal, foresee = (queue) => queue, allowsStatistics = () => true }: BacklogRequest = {},
): Promise<readonly Backlog[]> {
  const ask = async () => {
    const queues = await askNode(node, stop, signal).catch(async (error: unknown) => {
      const mayFallBack = error instanceof CliError && !(error instanceof Interrupted) && allowsStatistics(error);
      return (mayFallBack && (await fromStatistics(node).catch(asUnknown))) || Promise.reject(error);
    });
    return new Map(queues.flatMap((queue) => foresee(queue) ?? []).map((queue) => [objectKey(queue), queue]));
  };
  const first = await ask();
  let found = [...first.values()].flatMap((queue) => backlogOf(queue, stop, queue) ?? []);
  for (let waited = 0; waited < patienceSeconds && found.some(({ messages }) => messages !== undefined); waited++) {
    await clock.sleep(1000, signal);
    const now = await ask();
    found = found.flatMap((backlog) => {
      const queue = now.get(objectKey(backlog));
      return (queue && backlogOf(queue, stop, first.get(objectKey(backlog)))) ?? [];
    });
  }
  return found.toSorted((one, other) => (other.messages ?? 0) - (one.messages ?? 0));
}

export function backlogAdvice(backlogs: readonly Backlog[]): string {
  // move-messages refuses an auto-delete queue.
  const movable = backlogs.find(({ isAutoDelete }) => !isAutoDelete);
  if (movable === undefined) return 'Let the consumers take these messages first.';
  const move = commandToType('move-messages', [movable.name], { vhost: movable.vhost, to: 'QUORUM_QUEUE' });
  return `Let consumers take these messages first, or move them to a quorum queue: ${move}`;
}

/** Returns the loss if messages that the queue had `earlier` are still waiting. */
function backlogOf(queue: ExposedQueue, stop: Stop, earlier: ExposedQueue | undefined): Backlog | undefined {
  const { vhost, name, counts, isAutoDelete } = queue;
  const loss = lossOf(queue, stop);
  if (loss === undefined) return undefined;
  const named = { vhost, name, isAutoDelete, reason: loss.reason };
  if (counts === undefined) return { ...named, messages: undefined, hasConsumers: false };
  const { consumers, unacknowledged, received } = counts;
  const messages = counts.messages - (loss.keepsPersistent ? counts.persistent : 0);
  const arrived = Math.max(0, received - (earlier?.counts?.received ?? received));
  // Each consumer may be working on one message, however long that takes.
  const isWaiting = counts.messages - arrived > Math.min(unacknowledged, consumers);
  // No client can declare a name that the server chose, so the one that has read this queue came back with another.
  const isAbandoned = name.startsWith('amq.gen-') && !queue.isDurable && consumers === 0 && received > counts.messages;
  return messages > 0 && isWaiting && !isAbandoned ? { ...named, messages, hasConsumers: consumers > 0 } : undefined;
}

function lossOf(queue: ExposedQueue, stop: Stop): { reason: string; keepsPersistent?: true } | undefined {
  const { isLocal, isDurable, isAutoDelete, mirrors, synchronised, promotesAny, counts } = queue;
  if (stop === 'leave' && isLocal && synchronised === 0) return undefined;
  const losesConsumers = !counts || (counts.consumers > 0 && (stop === 'stop-all' || counts.consumersElsewhere === 0));
  if (isAutoDelete && losesConsumers) return { reason: 'the queue is auto-delete and loses its last consumer' };
  if (!isLocal || stop === 'drain' || stop === 'leave' || (stop === 'stop' && synchronised > 0)) return undefined;
  if (!isDurable) return { reason: 'the queue is not durable' };
  if (promotesAny && mirrors > 0 && synchronised === 0) return { reason: 'an unsynchronised mirror takes over' };
  return { reason: 'they are not persistent', keepsPersistent: true };
}

async function askNode(node: Pick<Node, 'name' | 'tool'>, stop: Stop, signal: AbortSignal | undefined) {
  const options = { quiet: true, deadline: 120_000, ...(signal && { signal }) };
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', question(stop)], options);
  requireConnection(node.name, { code, stderr });
  if (code !== 0 && hasNotConnected(stderr)) return [];
  if (code !== 0 || !/^backlogs_counted$/m.test(stdout))
    throw new CheckFailed(`the node tool could not ask the queues on ${node.name} (code ${code})`, {
      node: node.name,
      hint: stderr.trim(),
    });
  return [...stdout.matchAll(/^exposed (\S+) (.+)$/gm)].map(([, key = '', words = '']): ExposedQueue => {
    const [local, durable, autoDelete, promotes, mirrors, synchronised, ...numbers] = words.split(' ');
    const [messages, persistent = 0, unacknowledged = 0, received = 0, consumers = 0, consumersElsewhere = 0] =
      numbers.map(Number);
    return {
      ...decodeObjectKey(key),
      isLocal: local === 'true',
      isDurable: durable === 'true',
      isAutoDelete: autoDelete === 'true',
      promotesAny: promotes === 'true',
      mirrors: Number(mirrors),
      synchronised: Number(synchronised),
      counts:
        messages === undefined
          ? undefined
          : { messages, persistent, unacknowledged, received, consumers, consumersElsewhere },
    };
  });
}

/**
 * Asks the queue processes. A process that is gone has nothing to lose, and one that is silent gets a line without
 * counts. From 4.0, the functions for mirrors are missing.
 */
const question = (stop: Stop): string =>
  `Call = fun(Q, Request) -> gen_server2:call(amqqueue:get_pid(Q), Request, 5000) end,
  Elsewhere = fun(Pids) -> length([Pid || Pid <- Pids, node(Pid) =/= node()]) end,
  Mirrors = fun(Get, Q) -> try Elsewhere(amqqueue:Get(Q)) catch error:_ -> 0 end end,
  Count = fun(Q, Promotes) ->
    {ok, [{_, All}, {_, Persistent}, {_, Unacked}, {_, Status}]} =
      Call(Q, {info, [messages, messages_persistent, messages_unacknowledged, backing_queue_status]}),
    [[All, Persistent, Unacked, proplists:get_value(next_seq_id, Status, 0), length(Channels), Elsewhere(Channels)] ||
      All > 0, All > Persistent orelse Promotes orelse amqqueue:is_auto_delete(Q),
      Channels <- [[element(1, Consumer) || Consumer <- Call(Q, consumers)]]]
  end,
  io:put_chars([["exposed ", base64:encode(<<Vhost/binary, 0, Name/binary>>), [io_lib:format(" ~w", [Word]) || Word <-
      [IsLocal, amqqueue:is_durable(Q), amqqueue:is_auto_delete(Q), Promotes,
        Mirrors(get_slave_pids, Q), Mirrors(get_sync_slave_pids, Q) | Counts]], 10] ||
    rabbit:is_running(), Q <- rabbit_amqqueue:list(),
    amqqueue:get_type(Q) =:= rabbit_classic_queue, not is_pid(amqqueue:get_exclusive_owner(Q)), is_pid(amqqueue:get_pid(Q)),
    IsLocal <- [node(amqqueue:get_pid(Q)) =:= node()],
    amqqueue:is_auto_delete(Q)${stop === 'drain' || stop === 'leave' ? '' : ' orelse IsLocal'},
    {resource, Vhost, queue, Name} <- [amqqueue:get_name(Q)],
    Promotes <- [rabbit_policy:get(<<"ha-promote-on-shutdown">>, Q) =:= <<"always">>],
    Counts <- try Count(Q, Promotes) catch exit:{timeout, _} -> [[]]; exit:_ -> [] end]),
  backlogs_counted.`.replace(/\n\s*/g, ' ');

/**
 * For a login that may not use `eval`, or a node that refuses its tool. Every consumer counts as one of this node.
 * Returns undefined if the user does not see all queues.
 */
async function fromStatistics({ name: node, api }: Pick<Node, 'name' | 'api'>) {
  const [queues, hidden] = await Promise.all([listQueues(api, undefined, columns), hiddenVhosts(api)]);
  if (hidden.length > 0) return undefined;
  const elsewhere = (nodes: unknown) => (Array.isArray(nodes) ? nodes.filter((one) => one !== node).length : 0);
  // One sample cannot show that messages leave, but the rate can.
  const keepsUp = ({ messages_ready, message_stats }: Queue) =>
    messages_ready === 0 && Number(asRecord(asRecord(message_stats).ack_details).rate) > 0;
  return queues
    .filter((queue) => mayHaveBacklog(queue) && !keepsUp(queue))
    .map(
      (queue): ExposedQueue => ({
        vhost: queue.vhost ?? '',
        name: queue.name ?? '',
        isLocal: queue.node === node,
        isDurable: queue.durable === true,
        isAutoDelete: queue.auto_delete === true,
        promotesAny: asRecord(queue.effective_policy_definition)['ha-promote-on-shutdown'] === 'always',
        mirrors: elsewhere(queue.slave_nodes),
        synchronised: elsewhere(queue.synchronised_slave_nodes),
        counts:
          typeof queue.messages === 'number' && typeof queue.consumers === 'number'
            ? {
                messages: queue.messages,
                persistent: Number(queue.messages_persistent ?? 0),
                unacknowledged: Number(queue.messages_unacknowledged ?? 0),
                received: 0,
                consumers: queue.consumers,
                consumersElsewhere: 0,
              }
            : undefined,
      }),
    );
}

export const mayHaveBacklog = ({ type = 'classic', exclusive, state }: Queue): boolean =>
  type === 'classic' && exclusive !== true && !['down', 'stopped', 'crashed'].includes(String(state));

const columns = [
  ...['type', 'state', 'node', 'durable', 'auto_delete', 'exclusive', 'effective_policy_definition', 'consumers'],
  ...['messages', 'messages_persistent', 'messages_unacknowledged', 'slave_nodes', 'synchronised_slave_nodes'],
  ...['messages_ready', 'message_stats.ack_details.rate'],
];
