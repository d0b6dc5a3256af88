// The list of queues shows one moment, which proves nothing. A queue that looks wrong there is judged by its samples.

import { type Channel, channelItems } from '../../api/connections.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { expectObject } from '../../api/shapes.ts';
import { collectItems } from '../../async/items.ts';
import { NotFound } from '../../errors.ts';
import { readStatisticsInterval, sampleQuery } from '../facts/flows.ts';
import { askEach } from '../facts/node-queries.ts';
import { type CheckName, joinQueueNames, mergeOutcomes, notChecked, type Outcome } from '../finding.ts';

/** Examines the first `most` suspects. `unknown` has those that it could not clear, and `gap` has the reasons. */
export async function examineSuspects<Found>(
  suspects: readonly Queue[],
  limit: { readonly most: number; readonly which: string; checksOf(queue: Queue): readonly CheckName[] },
  examine: (queue: Queue) => Promise<readonly Found[]>,
) {
  const { found, unchecked } = await askEach(suspects.slice(0, limit.most), examine);
  const open = [
    ...suspects.slice(limit.most).map((queue) => ({ queue, why: `only ${limit.which} are measured` })),
    ...unchecked.flatMap(({ node: queue, error }) => (error instanceof NotFound ? [] : { queue, why: error.message })),
  ].flatMap(({ queue, why }) => limit.checksOf(queue).map((check) => ({ queue, why, check })));
  const gaps = [...Map.groupBy(open, ({ why }) => why)].flatMap(([why, some]) =>
    [...Map.groupBy(some, ({ check }) => check)].map(([check, own]) =>
      unknownFor(
        own.map(({ queue }) => queue),
        [check],
        why,
      ),
    ),
  );
  return { found, unknown: open.map(({ queue }) => queue), gap: mergeOutcomes(gaps) };
}

export const unknownFor = (queues: readonly Queue[], checks: readonly CheckName[], why: string): Outcome =>
  notChecked(queues.length === 0 ? [] : checks, `unknown for ${joinQueueNames(queues)}, because ${why}`);

/** Reads all fields of a queue, with samples of its counters and lengths in steps of 5 s. Throws API errors. */
export async function readRecent(api: ManagementApi, { vhost = '/', name = '' }: Queue, seconds: number) {
  const window = sampleQuery({ seconds, step: 5 });
  const query = { ...window, lengths_age: window.msg_rates_age, lengths_incr: 5 };
  return expectObject<Queue>(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
}

const channelColumns =
  'name vhost consumer_count messages_unacknowledged acks_uncommitted message_stats.get message_stats.redeliver'.split(
    ' ',
  );

export type SharedReads = ReturnType<typeof sharedReads>;

/** Reads what several suspects need at most once, and only if one asks. Its functions throw API errors. */
export function sharedReads(api: ManagementApi) {
  let interval: Promise<number> | undefined;
  let channels: Promise<readonly Channel[]> | undefined;
  return {
    api,
    /** Between two reports of the statistics, every counter stands still. So the samples cover at least four. */
    async lasting(queue: Queue, seconds: number): Promise<Queue> {
      interval ??= readStatisticsInterval(api);
      return readRecent(api, queue, Math.max(seconds, (4 * (await interval)) / 1000));
    },
    channels(): Promise<readonly Channel[]> {
      channels ??= collectItems(channelItems(api, channelColumns));
      return channels;
    },
  };
}
