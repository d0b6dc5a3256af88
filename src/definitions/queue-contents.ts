// What the queues hold whose limits get tighter. Only a classic queue gives a current count over HTTP, and no queue its
// current size, so each source gets the queues that the cheaper ones have left in doubt.

import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import { narrowedTo } from '../api/name-filter.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord, expectList } from '../api/shapes.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { asUnknown } from '../errors.ts';
import { askQueues, type ToolNode } from '../queues/ask-queues.ts';
import { quorumCountLagMs } from '../queues/message-counts.ts';
import { isServing } from '../queues/shards.ts';
import { countColumns, withheldIn } from '../queues/withheld-messages.ts';
import { objectKey } from '../text/object-key.ts';
import type { Contents, Tightening } from './queue-limits.ts';

/** The ways to a count that is newer than the statistics. */
export interface FreshCounts {
  readonly node: (() => Promise<ToolNode>) | undefined;
  readonly sleep: (ms: number) => Promise<void>;
}

export type ContentsByQueue = ReadonlyMap<Tightening, Contents | undefined>;

/** Without `fresh`, the counts of quorum queues and all sizes can be seconds old. A queue that does not answer has no contents. */
export async function readContents(
  api: ManagementApi,
  wanted: readonly Tightening[],
  fresh?: FreshCounts,
): Promise<ContentsByQueue> {
  if (fresh === undefined) return listContents(api, wanted);
  const found = new Map<Tightening, Contents | undefined>();
  const open = () => wanted.filter((one) => !found.has(one));
  const settle = (read: ContentsByQueue, isEnough: (one: Tightening, contents: Contents | undefined) => boolean) => {
    for (const [one, contents] of read) if (isEnough(one, contents)) found.set(one, contents);
  };
  const isCurrent = (one: Tightening, contents: Contents | undefined) =>
    isComplete(one, contents) && !(contents?.isEstimate && one.keys.includes('max-length-bytes'));

  if (wanted.length <= 20) {
    const each = await mapSideBySide(wanted, async (one) => [one, await askOne(api, one)] as const);
    settle(new Map(each), (one, contents) => contents !== undefined && (!isClassic(one) || isCurrent(one, contents)));
  }
  settle(await listContents(api, open().filter(isClassic)), isCurrent);
  if (fresh.node && open().length > 0) settle(await askNode(fresh.node, open()), (_, one) => one !== undefined);
  for (let waited = 0; open().length > 0; waited += 1000) {
    if (waited > 0) await fresh.sleep(1000);
    settle(await listContents(api, open()), (one, contents) => {
      return waited >= quorumCountLagMs || contents === undefined || isComplete(one, contents);
    });
  }
  return found;
}

const isClassic = ({ queue }: Tightening): boolean => queue.type === 'classic';

/** True if waiting for newer statistics would add nothing. Those of a new consumer come late. */
const isComplete = (one: Tightening, contents: Contents | undefined): boolean =>
  isClassic(one) &&
  contents !== undefined &&
  (contents.ready === 0 ||
    one.keys.every((key) => (key === 'expires' ? contents.consumers : key === 'max-length' || 'bytes' in contents)));

const totals = { disable_stats: true, enable_queue_totals: true };

/** One hung queue blocks a list, and must not block the change. */
const getInTime = (api: ManagementApi, route: ReturnType<typeof path>, query: RequestOptions['query'], ms: number) =>
  api.request('GET', route, { ...(query && { query }), deadline: ms }).catch(asUnknown);

/** Spares the other queues. A classic queue answers since 4.0. A quorum queue has no more messages than its log has had entries. */
async function askOne(api: ManagementApi, { queue, keys, limits }: Tightening): Promise<Contents | undefined> {
  const { vhost, name, type } = queue;
  if (type === 'classic')
    return contentsOf({ ...asRecord(await getInTime(api, path`queues/${vhost}/${name}`, totals, 2000)), type });
  if (type !== 'quorum' || keys.some((key) => key !== 'max-length')) return undefined;
  const members = await getInTime(api, path`queues/quorum/${vhost}/${name}/status`, undefined, 2000);
  const leader = expectList<Queue>(api, members ?? []).find((member) => member['Raft State'] === 'leader');
  const entries = leader?.['Last Log Index'];
  return typeof entries === 'number' && entries <= limits['max-length'] ? { ready: entries } : undefined;
}

async function listContents(api: ManagementApi, wanted: readonly Tightening[]): Promise<ContentsByQueue> {
  const list = async (needed: readonly Tightening[], query: RequestOptions['query']) => {
    const vhosts = [...new Set(needed.map(({ queue }) => queue.vhost))];
    const names = needed.map(({ queue }) => queue.name);
    const narrowed = narrowedTo(api, 'queues', names);
    const lists = await readInVhosts(vhosts, async (vhost) => {
      const route = vhost === undefined ? path`queues` : path`queues/${vhost}`;
      return expectList<Queue>(api, (await getInTime(narrowed, route, query, 10_000)) ?? []);
    });
    return new Map(lists.map((queue) => [objectKey(queue), queue]));
  };
  const [counts, samples] = await Promise.all([
    list(wanted, { columns: `vhost,name,state,${countColumns}`, ...totals }),
    list(
      wanted.filter(({ keys }) => keys.some((key) => key !== 'max-length')),
      { columns: 'vhost,name,messages,message_bytes,messages_ready,message_bytes_ready,consumers,segments' },
    ),
  ]);
  const read = ({ queue }: Tightening) =>
    contentsOf({ ...counts.get(objectKey(queue)), type: queue.type }, samples.get(objectKey(queue)));
  return new Map(wanted.map((one) => [one, read(one)]));
}

export const fewVhosts = 10;

/** Reads a list for each of a few virtual hosts, and else one for all. The items name their virtual host. */
export async function readInVhosts<Item extends { readonly vhost?: string }>(
  vhosts: readonly string[],
  read: (vhost: string | undefined) => Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  if (vhosts.length > fewVhosts) return read(undefined);
  return (await mapSideBySide(vhosts, async (vhost) => (await read(vhost)).map((item) => ({ ...item, vhost })))).flat();
}

/** `sample` has the statistics. */
function contentsOf(queue: Queue, sample: Queue = {}): Contents | undefined {
  if (!isServing(queue.state)) return undefined;
  if (queue.type === 'stream') return numbersIn({ ready: sample.messages, segments: sample.segments });
  if (queue.messages_ready === undefined) return undefined;
  // Withheld messages count against a limit, and are dropped like ready ones.
  const deadLetters = withheldIn(queue);
  const ready = queue.messages_ready + deadLetters;
  const [count, size] = sample.messages_ready
    ? [sample.messages_ready, sample.message_bytes_ready]
    : [sample.messages, sample.message_bytes];
  const bytes = (ready * Number(size)) / Number(count);
  const isEstimate = ready > 0 && ready !== sample.messages_ready;
  return { ...numbersIn({ ready, deadLetters, bytes, consumers: sample.consumers }), isEstimate };
}

/** A queue that is down has empty strings in place of numbers. */
export const numbersIn = (values: unknown): Contents =>
  Object.fromEntries(Object.entries(asRecord(values)).filter(([, value]) => Number.isFinite(value)));

async function askNode(node: () => Promise<ToolNode>, wanted: readonly Tightening[]): Promise<ContentsByQueue> {
  const queues = wanted.map(({ queue }) => queue);
  const question = `fun(R) -> rabbit_json:encode((${contentsQuestion})(R)) end`;
  const answers = await node()
    .then((one) => askQueues(one, queues, question))
    .catch(asUnknown);
  const read = ({ queue }: Tightening) => numbersIn(JSON.parse(answers?.(queue)?.[0] ?? '{}'));
  return new Map(wanted.map((one) => [one, read(one).ready === undefined ? undefined : read(one)]));
}

/**
 * An Erlang function from a queue's record to its `Contents`, which are empty after 5 s. Older versions of Ra lack
 * member_overview/1. A new stream has no first timestamp, so the last write to its oldest segment counts.
 */
export const contentsQuestion = `fun(Q) ->
  Leader = amqqueue:get_pid(Q),
  Read = fun
    (rabbit_quorum_queue) ->
      #{leader_id := Leader, machine := M} =
        try element(2, ra:member_overview(Leader))
        catch error:undef -> proplists:get_value(ra_server_state, lists:last(element(4, sys:get_status(Leader))))
        end,
      #{num_messages := All, num_checked_out := Held, num_consumers := Consumers, enqueue_message_bytes := Bytes} = M,
      #{ready => All - Held, consumers => Consumers, bytes => Bytes + maps:get(discard_message_bytes, M, 0),
        deadLetters => maps:get(num_discarded, M, 0) + maps:get(num_discard_checked_out, M, 0)};
    (rabbit_stream_queue) ->
      Call = fun(Module, Function, Arguments) -> rpc:call(node(Leader), Module, Function, Arguments) end,
      #{offset := Last, first_offset := First} = Counters = Call(osiris_counters, overview, [{osiris_writer, amqqueue:get_name(Q)}]),
      Folder = Call(osiris_log, directory, [maps:get(name, amqqueue:get_type_state(Q))]),
      Files = [element(2, Call(file, read_file_info, [File, [{time, posix}]])) ||
        File <- Call(filelib, wildcard, [filename:join(Folder, "*.segment")])],
      Since = case maps:get(first_timestamp, Counters, 0) of 0 -> 1000 * element(6, hd(Files)); Time -> Time end,
      #{ready => Last + 1 - First, segments => length(Files), bytes => lists:sum([element(2, Info) || Info <- Files]),
        age => os:system_time(millisecond) - Since};
    (_) ->
      [{_, Ready}, {_, Bytes}, {_, Consumers}] = rabbit_amqqueue:info(Q, [messages_ready, message_bytes_ready, consumers]),
      #{ready => Ready, bytes => Bytes, consumers => Consumers}
  end,
  case rpc:call(node(), erlang, apply, [Read, [amqqueue:get_type(Q)]], 5000) of
    {badrpc, _} -> #{};
    Contents -> Contents
  end
end`;
