// Compares what the queues hold after a move, or after its abort, with what those of the source had.

import { joinNames } from '../../checks/finding.ts';
import { CheckFailed } from '../../errors.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { reachedQueues, readRoutes } from '../../queues/rules/routes.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { compareCounts, type Difference, type ExpectedCount } from '../../runs/vhosts/compare-counts.ts';
import { lines } from '../../text/advice.ts';
import { keptIn } from './record.ts';
import type { Side } from './side.ts';
import { duplicatesText } from './texts.ts';
import { type Count, countMoved, countQueues, silenceOf, type Transfer } from './transfer.ts';

export const expectedCounts = (counts: readonly Count[]): readonly ExpectedCount[] =>
  counts.flatMap(({ queue: { name, messageTtl }, ready }) =>
    ready ? [{ name, messages: ready, hasTtl: Number.isFinite(messageTtl) }] : [],
  );

/**
 * Records what has arrived. Throws CheckFailed if a queue lacks messages that no TTL explains, unless the operator
 * accepts that. Warns only if `isLast`.
 */
export async function checkArrival({ from, to, moved, expiring }: Transfer, isLast: boolean): Promise<void> {
  const before = new Map(from.record.counted?.map((one) => [one.name, one]));
  const filled = [...before.keys(), ...moved.keys()];
  const hasTtl = (name: string) => before.get(name)?.hasTtl === true || expiring.has(name);
  const deadLettersTo = await deadLetterQueues(to, filled.filter(hasTtl));
  const names = new Set([...filled, ...[...deadLettersTo.values()].flat()]);
  const { clock, plan } = from.engine;
  const deadline = clock.now() + quorumCountLagMs;
  let [expected, short]: [readonly ExpectedCount[], readonly Difference[]] = [[], []];
  let held = (_name: string) => 0;
  await to.wait(async () => {
    await to.connect();
    const counts = await countMoved(to, ({ name, type }) => names.has(name) && type !== 'stream');
    const silence = silenceOf(to, counts);
    if (silence !== undefined) return silence;
    const there = new Map(counts.map((count) => [count.queue.name, count]));
    expected = [...names].map((name) => ({
      name,
      messages: Math.max(before.get(name)?.messages ?? 0, moved.get(name) ?? 0),
      hasTtl: hasTtl(name) || Number.isFinite(there.get(name)?.queue.messageTtl),
      deadLettersTo: deadLettersTo.get(name) ?? [],
    }));
    held = (name) => there.get(name)?.ready ?? 0;
    short = compareCounts(expected, held, clock.now()).filter(({ missing }) => missing > 0);
    // A slow quorum queue answers 0.
    const isDoubtful = ({ name, isTtlDue }: Difference) => !isTtlDue && there.get(name)?.queue.type === 'quorum';
    return !short.some(isDoubtful) || clock.now() >= deadline || 'the quorum queues count their messages';
  });
  // `moved` includes the messages that a failure has repeated.
  const original = expected.map((one) => ({ ...one, messages: before.get(one.name)?.messages ?? 0 }));
  const messages = [...names].reduce((sum, name) => sum + held(name), 0);
  await from.save({
    arrived: { messages, surplus: surplusOf(compareCounts(original, held, clock.now())) },
    // An abort returns these queues even if the source has lost them.
    counted: original.map(({ name, messages }) => ({ name, messages, hasTtl: hasTtl(name) })),
  });
  const expired = short.filter(({ isTtlDue }) => isTtlDue);
  if (expired.length > 0 && isLast)
    from.warn(`queues on ${to.name} have fewer messages, which their TTL may explain: ${textOf(expired)}`);
  const lacking = short.filter(({ isTtlDue }) => !isTtlDue);
  if (lacking.length === 0) return;
  const problem = `queues on ${to.name} lack messages: ${textOf(lacking)}`;
  const findings = lacking.map(({ name }) => `queue ${joinNames([name])} on ${to.name} lacks messages`);
  const accept = { override: 'shortfall', findings, lead: 'To accept this shortfall' };
  if (isAccepted({ plan }, accept)) return isLast ? from.warn(problem) : undefined;
  throw new CheckFailed(problem, {
    hint: 'A queue may have expired, or a node may have restarted without its transient messages. An abort cannot return the missing messages.',
    accept,
  });
}

const textOf = (some: readonly Difference[]) => joinNames(some.map(({ text }) => text));
const surplusOf = (all: readonly Difference[]) => all.reduce((sum, { missing }) => sum + Math.max(0, -missing), 0);

/** Says what the closed source lacks after an abort, and what it has twice. Undefined if a queue gives no count.
 * Marks the record of the target if the missing messages may be among those that it keeps. */
export async function describeReturn(source: Side, target: Side): Promise<string | undefined> {
  const { counted: expected = [], from } = source.record;
  const names = new Set(expected.map(({ name }) => name));
  const counts = await countQueues(source, ({ name }) => names.has(name));
  // A slow quorum queue answers 0. The consumers of a failed node hold their messages until it returns.
  const isUnknown = ({ queue, ready, isHeld }: Count) =>
    isHeld || ready === undefined || (ready === 0 && queue.type === 'quorum');
  const filled = new Set(expected.flatMap(({ name, messages }) => (messages > 0 ? name : [])));
  if (counts.some((count) => filled.has(count.queue.name) && isUnknown(count))) return undefined;
  const held = new Map(counts.map(({ queue, ready }) => [queue.name, ready]));
  const differences = compareCounts(expected, (name) => held.get(name) ?? 0, source.engine.clock.now());
  const [short, surplus] = [differences.filter(({ missing }) => missing > 0), surplusOf(differences)];
  const kept = keptIn(target.record);
  const doubtful = short.flatMap(({ name, missing }) =>
    kept.has(name) ? `${name} (up to ${Math.min(missing, kept.get(name) ?? 0)})` : [],
  );
  if (doubtful.length > 0) await target.save({ hasRest: true });
  return lines(
    short.length > 0 &&
      `These queues on ${from} lack messages, which have expired, or which a restart has dropped because they were not persistent: ${textOf(short)}`,
    doubtful.length > 0 &&
      `If ${target.name} has lost messages of its own, some of the messages that ${from} lacks may have stayed there in their place. Do not purge these queues on ${target.name}: ${joinNames(doubtful)}`,
    surplus > 0 && duplicatesText(surplus),
  );
}

async function deadLetterQueues({ cluster, api, vhost }: Side, names: readonly string[]) {
  if (names.length === 0) return new Map<string, readonly string[]>();
  const [queues, routes] = await Promise.all([readQueueFacts(cluster, vhost), readRoutes(api, vhost)]);
  return new Map(names.map((name) => [name, reachedQueues(routes, queues.get(name)?.deadLetters ?? {})]));
}
