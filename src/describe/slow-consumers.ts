import type { ManagementApi } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { flowCounters, flowOf, growthOf, samplesOf } from '../checks/facts/flows.ts';
import { formatNumber, type HealthNote } from '../checks/finding.ts';
import { examineSuspects, readRecent } from '../checks/queue-health/suspects.ts';

const seconds = 30;

/** Notes the queues that grow although their consumers work. Asks nothing about an empty queue. */
export const findSlowConsumers = (api: ManagementApi, queues: readonly Queue[]) =>
  examineSuspects(
    queues.filter(({ type, messages, consumers }) => type !== 'stream' && messages && consumers),
    { most: queues.length, which: 'some queues', checksOf: () => ['queue-length'] },
    (queue) => measure(api, queue),
  );

async function measure(api: ManagementApi, queue: Queue): Promise<readonly HealthNote[]> {
  const recent = await readRecent(api, queue, seconds);
  const [taken, grown] = [flowOf(recent.message_stats, ...flowCounters.taken).count, growthOf(recent, 'messages')];
  const lengths = samplesOf(recent, 'messages').map(({ sample }) => sample);
  // A burst is one step, and the messages in work vary by chance.
  const keepsGrowing = [0, 2, 4].every((at) => (lengths[at] ?? 0) > (lengths[at + 2] ?? Number.POSITIVE_INFINITY));
  if (taken === 0 || !keepsGrowing || grown < taken / 20) return [];
  const problem = `the consumers work, but are slower than the publishers: in the last ${seconds} s, they finished ${formatNumber(taken)} of ${formatNumber(taken + grown)} new messages`;
  return [{ check: 'queue-length', level: 'ok', problem, advice: 'If this lasts, add consumers or make them faster.' }];
}
