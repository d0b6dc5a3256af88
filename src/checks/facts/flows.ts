// Measures flows of messages from the samples that the broker keeps of its counters. All times are in ms.

import type { Channel } from '../../api/connections.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { type Overview, statisticsModeOf } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord, expectList, expectObject, streamItems } from '../../api/shapes.ts';
import { CheckFailed } from '../../errors.ts';
import { whyNoRates } from './missing-data.ts';

/** What a counter has counted within a window. Its times follow the broker's clock. */
export interface Flow {
  readonly count: number;
  /** The samples in which it grew, oldest first. A message shows up to one `readSampleInterval` late. */
  readonly times: readonly number[];
  /** The time of the newest sample; undefined if the counter has never counted. */
  readonly end: number | undefined;
  /** Messages have come for about a minute or more, without a break, and still do. */
  readonly isSteady: boolean;
}

/** The last `seconds`, with a sample every `step` seconds. By default the broker keeps ten minutes in steps of 5 s. */
export interface Window {
  readonly seconds: number;
  readonly step: number;
}

/** The counters of each kind of flow. A client that needs no acknowledgements takes a message when it receives it. */
export const flowCounters = {
  published: ['publish'],
  received: ['deliver_get'],
  taken: ['ack', 'deliver_no_ack', 'get_no_ack'],
} as const;

export type FlowKind = keyof typeof flowCounters;

/** Adds up counters with samples, such as the `message_stats` of a queue, or an array of them from one answer. */
export function flowOf(counters: unknown, ...names: readonly string[]): Flow {
  const growth = new Map<number, number>();
  for (const one of [counters].flat())
    for (const name of names) {
      const samples = samplesOf(one, name);
      for (const [index, { timestamp, sample }] of samples.slice(0, -1).entries())
        growth.set(timestamp, (growth.get(timestamp) ?? 0) + Math.max(0, sample - (samples[index + 1]?.sample ?? 0)));
    }
  const all = [...growth.keys()].toSorted((one, other) => one - other);
  const times = all.filter((time) => growth.get(time) !== 0);
  const count = times.reduce((sum, time) => sum + (growth.get(time) ?? 0), 0);
  return { count, times, end: all.at(-1), isSteady: count >= 10 && isUnbroken(times, all) };
}

/** A job that ran earlier in the window leaves a long break. A tenth of the time may be silent, as after a restart. */
function isUnbroken(times: readonly number[], all: readonly number[]): boolean {
  const [first = Number.NaN, end = Number.NaN] = [times[0], all.at(-1)];
  const longest = Math.max(20_000, end - (all.at(-2) ?? end));
  const breaks = times.map((time, index) => ({ until: times[index + 1] ?? end + 1, time }));
  const long = breaks.filter(({ time, until }) => until - time > longest);
  const silent = long.reduce((sum, { time, until }) => sum + until - time - longest, 0);
  const isRecent = long.some(({ until }) => until > end - 2 * longest);
  return end - first >= 3 * longest && silent <= (end - first) / 10 && !isRecent;
}

/** Newest first. The server omits a counter that never counted. */
export function samplesOf(counters: unknown, name: string): readonly { timestamp: number; sample: number }[] {
  const { samples } = asRecord(asRecord(counters)[`${name}_details`]);
  return Array.isArray(samples) ? samples : [];
}

/** Returns how much a counter, or a length, has changed in an answer with samples. */
export function growthOf(counters: unknown, name: string): number {
  const samples = samplesOf(counters, name);
  return (samples[0]?.sample ?? 0) - (samples.at(-1)?.sample ?? 0);
}

export const totalOf = (counters: unknown, ...names: readonly string[]): number =>
  names.reduce((sum, name) => sum + Number(asRecord(counters)[name] ?? 0), 0);

export const sampleQuery = ({ seconds, step }: Window) => ({
  msg_rates_age: Math.ceil(seconds / step) * step,
  msg_rates_incr: step,
});

/** The window of `health`, with the lengths of queues. */
export const recentQuery = { ...sampleQuery({ seconds: 300, step: 5 }), lengths_age: 300, lengths_incr: 5 } as const;
export const recently = 'in the last 5 minutes';

const sampleColumns = (kinds: readonly FlowKind[]): readonly string[] =>
  kinds.flatMap((kind) => flowCounters[kind].map((name) => `message_stats.${name}_details.samples`));

const flowsOf = <Kind extends FlowKind>(counters: unknown, kinds: readonly Kind[]) =>
  Object.fromEntries(kinds.map((kind) => [kind, flowOf(counters, ...flowCounters[kind])])) as Record<Kind, Flow>;

/** Measures the whole cluster in one request. Throws CheckFailed if it keeps no rates, and API errors. */
export async function readClusterFlow(api: ManagementApi, window: Window): Promise<Flow> {
  const columns = ['disable_stats', 'rates_mode', ...sampleColumns(['published', 'taken'])].join();
  const query = { ...sampleQuery(window), columns };
  const overview: Overview = expectObject(api, await api.request('GET', path`overview`, { query }));
  if (statisticsModeOf(overview) !== 'rates') throw new CheckFailed(whyNoRates(overview));
  return flowOf(overview.message_stats, ...flowCounters.published, ...flowCounters.taken);
}

/** Measures all queues in one request. A queue has `columns`, and the samples in `message_stats`. Throws API errors. */
export async function readQueueFlows<Kind extends FlowKind>(
  api: ManagementApi,
  window: Window,
  kinds: readonly Kind[],
  columns: readonly string[] = [],
): Promise<readonly ({ readonly queue: Queue } & Record<Kind, Flow>)[]> {
  const query = { ...sampleQuery(window), columns: ['vhost', 'name', ...columns, ...sampleColumns(kinds)].join() };
  const found = [];
  for await (const queues of streamItems<Queue>(api, path`queues`, query))
    for (const queue of queues) found.push({ queue, ...flowsOf(queue.message_stats, kinds) });
  return found;
}

/** Measures each user in each virtual host in one request. It sees only open channels. Throws API errors. */
export async function readUserFlows<Kind extends FlowKind>(
  api: ManagementApi,
  window: Window,
  kinds: readonly Kind[],
): Promise<readonly ({ vhost: string; user: string; channels: readonly Channel[] } & Record<Kind, Flow>)[]> {
  const query = { ...sampleQuery(window), columns: ['vhost,user,connection_details', ...sampleColumns(kinds)].join() };
  const users = new Map<string, Channel[]>();
  for await (const channels of streamItems<Channel>(api, path`channels`, query))
    for (const channel of channels.filter(({ message_stats: counters }) => counters !== undefined)) {
      const key = JSON.stringify([channel.vhost, channel.user]);
      if (users.get(key)?.push(channel) === undefined) users.set(key, [channel]);
    }
  return [...users.values()].map((channels) => {
    const [{ vhost = '', user = '' } = {}] = channels;
    const counters = channels.map(({ message_stats: stats }) => stats);
    return { vhost, user, channels, ...flowsOf(counters, kinds) };
  });
}

/**
 * Returns `collect_statistics_interval`, or its default if the samples do not show it. Not every version reports the
 * setting, but each node counts its garbage collections at that pace. Throws API errors.
 */
export async function readStatisticsInterval(api: ManagementApi): Promise<number> {
  const query = { node_stats_age: 300, node_stats_incr: 5, columns: 'gc_num_details.samples' };
  const nodes = expectList(api, await api.request('GET', path`nodes`, { query }));
  return Math.max(5000, ...nodes.map((node) => usualGap(flowOf(node, 'gc_num')) ?? 0));
}

/**
 * Returns how often the nodes sample the message counters of queues and channels. That is the finest step of the
 * retention policy `basic`, whatever `collect_statistics_interval` is. The API shows only the ages of a policy, so the
 * step of a changed one is taken from the busiest channel. Throws API errors.
 */
export async function readSampleInterval(api: ManagementApi): Promise<number> {
  const query = { columns: 'sample_retention_policies' };
  const overview = asRecord(await api.request('GET', path`overview`, { query }));
  if (String(asRecord(overview.sample_retention_policies).basic) === '600,3600') return 5000;
  const users = await readUserFlows(api, { seconds: 600, step: 5 }, ['published', 'taken']);
  const gaps = users
    .flatMap(({ channels }) => channels)
    .flatMap((one) => usualGap(flowOf(one.message_stats, ...flowCounters.published, ...flowCounters.taken)) ?? []);
  return gaps.length === 0 ? 5000 : gaps.reduce((least, gap) => Math.min(least, gap));
}

function usualGap({ times }: Flow): number | undefined {
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? time));
  return gaps.toSorted((one, other) => one - other)[Math.floor((gaps.length - 1) / 2)];
}
