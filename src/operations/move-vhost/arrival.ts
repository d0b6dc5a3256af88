// Compares what the queues of the target hold with what those of the source had.

import { joinNames } from '../../checks/finding.js';
import { CheckFailed } from '../../errors.js';
import { quorumCountLagMs } from '../../queues/message-counts.js';
import { readQueueFacts } from '../../queues/rules/queue-facts.js';
import { reachedQueues, readRoutes } from '../../queues/rules/routes.js';
import { isAccepted } from '../../runs/engine/consent.js';
import { compareCounts, type Difference, type ExpectedCount } from '../../runs/vhosts/compare-counts.js';
import type { Side } from './side.js';
import { type Count, countQueues, silenceOf, type Transfer } from './transfer.js';

export const expectedCounts = (counts: readonly Count[]): readonly ExpectedCount[] =>
  counts.flatMap(({ queue: { name, messageTtl }, ready }) =>
    ready ? [{ name, messages: ready, hasTtl: Number.isFinite(messageTtl) }] : [],
  );

/** Throws CheckFailed if a queue lacks messages that no TTL explains, unless the operator accepts that. */
export async function checkArrival({ from, to, moved, expiring }: Transfer): Promise<void> {
  const before = new Map(from.record.counted?.map((one) => [one.name, one]));
  const filled = [...before.keys(), ...moved.keys()];
  const hasTtl = (name: string) => before.get(name)?.hasTtl === true || expiring.has(name);
  const deadLettersTo = await deadLetterQueues(to, filled.filter(hasTtl));
  const names = new Set([...filled, ...[...deadLettersTo.values()].flat()]);
  const { clock, plan } = from.engine;
  const deadline = clock.now() + quorumCountLagMs;
  let [expected, short]: [readonly ExpectedCount[], readonly Difference[]] = [[], []];
  await to.wait(async () => {
    await to.connect();
    const counts = await countQueues(to, ({ name, type }) => names.has(name) && type !== 'stream');
    const silence = silenceOf(to, counts);
    if (silence !== undefined) return silence;
    const there = new Map(counts.map((count) => [count.queue.name, count]));
    expected = [...names].map((name) => ({
      name,
      messages: Math.max(before.get(name)?.messages ?? 0, moved.get(name) ?? 0),
      hasTtl: hasTtl(name) || Number.isFinite(there.get(name)?.queue.messageTtl),
      deadLettersTo: deadLettersTo.get(name) ?? [],
    }));
    short = compareCounts(expected, (name) => there.get(name)?.ready ?? 0, clock.now()).filter(
      ({ missing }) => missing > 0,
    );
    // A slow quorum queue answers 0.
    const isDoubtful = ({ name, isTtlDue }: Difference) => !isTtlDue && there.get(name)?.queue.type === 'quorum';
    return !short.some(isDoubtful) || clock.now() >= deadline || 'the quorum queues count their messages';
  });
  if (expiring.size > 0)
    await from.save({ counted: [...before.values()].map((one) => ({ ...one, hasTtl: hasTtl(one.name) })) });
  const textOf = (some: readonly Difference[]) => joinNames(some.map(({ text }) => text));
  const expired = short.filter(({ isTtlDue }) => isTtlDue);
  if (expired.length > 0)
    from.warn(`queues on ${to.name} have fewer messages, which their TTL may explain: ${textOf(expired)}`);
  const lacking = short.filter(({ isTtlDue }) => !isTtlDue);
  if (lacking.length === 0) return;
  const problem = `queues on ${to.name} lack messages: ${textOf(lacking)}`;
  const findings = lacking.map(({ name }) => `queue ${joinNames([name])} on ${to.name} lacks messages`);
  const accept = { override: 'shortfall', findings, lead: 'To accept this shortfall' };
  if (isAccepted({ plan }, accept)) return from.warn(problem);
  throw new CheckFailed(problem, {
    hint: 'A queue may have expired, or a node may have restarted without its transient messages. An abort returns only the others.',
    accept,
  });
}

async function deadLetterQueues({ cluster, api, vhost }: Side, names: readonly string[]) {
  if (names.length === 0) return new Map<string, readonly string[]>();
  const [queues, routes] = await Promise.all([readQueueFacts(cluster, vhost), readRoutes(api, vhost)]);
  return new Map(names.map((name) => [name, reachedQueues(routes, queues.get(name)?.deadLetters ?? {})]));
}
