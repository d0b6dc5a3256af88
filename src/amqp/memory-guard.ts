import { checkAlarms } from '../api/health.ts';
import { type ManagementApi, path } from '../api/management-api.ts';
import { getNodeWithMemory, listNodes } from '../api/nodes.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { stopwatch } from '../async/clock.ts';
import { asUnknown, CheckFailed } from '../errors.ts';
import { counted } from '../format/prose.ts';

/** Holding further messages would raise a memory alarm, or prolong one. The caller adds the advice. */
export class LowMemory extends CheckFailed {}

export interface MemoryRisk {
  /** Whole sentences, without advice. */
  readonly text: string;
  /** About how many messages can be held. Undefined if the memory of a node is unknown. */
  readonly fitting: number | undefined;
}

/** Of the node that is nearest to its alarm. */
interface Headroom {
  readonly node: string;
  readonly bytes: number;
}

const mebibyte = 2 ** 20;
/** This much is never refused, so that an operator can look into a queue during an alarm. */
const negligible = 16 * mebibyte;
/** From here on, unknown headroom deserves a warning. */
const considerable = 128 * mebibyte;
/** The share of the headroom that may be used. Garbage collection and the return of the messages need the rest. */
const usable = 0.6;
/** A classic queue leaves larger bodies on disk (SHARED_READ_MANY_SIZE_THRESHOLD in rabbit_variable_queue). */
const largestInMemory = 12_000;
/** In ms. Other clients use memory too. */
const measureEvery = 5000;

/**
 * Keeps a reader that holds messages unacknowledged from raising the broker's memory alarm. Ask `risk` before reading,
 * and give the guard to `QueueReader`. Without the tag monitoring or statistics, it can only stop once the alarm is on.
 */
export class MemoryGuard {
  /** The mean size of a body, if the statistics have it. */
  readonly messageBytes: number | undefined;
  readonly #api: ManagementApi;
  readonly #queue: Queue;
  /** The largest headroom that was seen. */
  #widest = 0;
  /** The estimated use at which to measure again. */
  #measureAt = 0;
  #sinceMeasuring = stopwatch();

  /** `queue` needs its name and type. */
  static async open(api: ManagementApi, vhost: string, queue: Queue): Promise<MemoryGuard> {
    const query = { columns: 'node,members,slave_nodes,messages,message_bytes' };
    const sample = await api.request('GET', path`queues/${vhost}/${queue.name ?? ''}`, { query }).catch(asUnknown);
    return new MemoryGuard(api, { ...queue, ...asRecord(sample) });
  }

  private constructor(api: ManagementApi, queue: Queue) {
    const { messages, message_bytes: bytes } = queue;
    this.#api = api;
    this.#queue = queue;
    this.messageBytes = messages && typeof bytes === 'number' ? bytes / messages : undefined;
  }

  /** Undefined if holding `count` messages is safe. Without their size, it assumes the most costly one. */
  async risk(count: number): Promise<MemoryRisk | undefined> {
    const cost = this.costOf(this.messageBytes ?? largestInMemory);
    const needed = count * cost;
    if (needed <= negligible) return undefined;
    const room = await this.#measure();
    if (needed <= (room === undefined ? considerable : room.bytes * usable)) return undefined;
    const amount = `${this.messageBytes === undefined ? 'up to' : 'about'} ${inMebibytes(needed)}`;
    const state =
      room === undefined ? 'Its free memory is unknown without the tag monitoring and statistics' : describe(room);
    return {
      text: `The broker needs ${amount} to hold ${counted(count, 'message')} of queue "${this.#queue.name}". ${state}. A memory alarm blocks all publishers.`,
      fitting: room && Math.floor(Math.max(negligible, room.bytes * usable * 0.6) / cost),
    };
  }

  /** Estimates the bytes that the broker needs for one held message. */
  costOf(bodyBytes: number, propertyBytes = 0): number {
    if (this.#queue.type === 'quorum') return 1000;
    return 2000 + (bodyBytes <= largestInMemory ? 3 * (bodyBytes + propertyBytes) : 0);
  }

  /** Throws LowMemory unless `more` may be fetched in addition to `held`. Both are sums of `costOf`. */
  async admit(held: number, more: number): Promise<void> {
    if (held === 0 || held + more <= negligible) return;
    if (held + more < this.#measureAt && this.#sinceMeasuring() < measureEvery) return;
    const room = await this.#measure();
    this.#sinceMeasuring = stopwatch();
    if (room === undefined) {
      this.#measureAt = held + negligible;
      const alarm = (await checkAlarms(this.#api).catch(asUnknown))?.find(({ resource }) => resource === 'memory');
      if (alarm !== undefined) throw this.#stopped({ node: String(alarm.node), bytes: 0 });
      return;
    }
    const spare = room.bytes - this.#widest * (1 - usable);
    if (spare < more) throw this.#stopped(room);
    // The estimate may be too low by this factor.
    this.#measureAt = held + spare / 3;
  }

  #stopped(room: Headroom): LowMemory {
    return new LowMemory(`the broker cannot hold more messages of queue "${this.#queue.name}": ${describe(room)}`);
  }

  /** Asks the queue's nodes themselves, because a reader can fill the memory between two samples of the statistics. */
  async #measure(): Promise<Headroom | undefined> {
    const { node, members, slave_nodes: mirrors } = this.#queue;
    const homes = [node, members, mirrors].flat();
    const nodes = (await listNodes(this.#api, ['name', 'running', 'mem_limit']).catch(asUnknown)) ?? [];
    let least: Headroom | undefined;
    for (const { name = '', running, mem_limit: limit } of nodes) {
      if (!running || (node !== undefined && !homes.includes(name))) continue;
      if (limit === undefined) return undefined;
      const { strategy, total } = asRecord((await getNodeWithMemory(this.#api, name).catch(asUnknown))?.memory);
      const used = asRecord(total)[strategy === 'legacy' ? 'erlang' : String(strategy)];
      if (typeof used !== 'number') return undefined;
      if (least === undefined || limit - used < least.bytes) least = { node: name, bytes: limit - used };
    }
    this.#widest = Math.max(this.#widest, least?.bytes ?? 0);
    return least;
  }
}

const inMebibytes = (bytes: number): string => `${Math.ceil(bytes / mebibyte)} MiB`;

const describe = ({ node, bytes }: Headroom): string =>
  bytes > 0 ? `${node} is ${inMebibytes(bytes)} below its memory alarm` : `${node} has reached its memory alarm`;
