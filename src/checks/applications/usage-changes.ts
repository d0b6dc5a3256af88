import { lastingIdentity } from '../../queues/link-queues.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { parseObjectKey } from '../../text/object-key.ts';
import { joinNames, queueName } from '../finding.ts';
import { notChecked, type RunFinding, warning } from '../preflight/verdict.ts';
import { setDefaultQueueType } from './refusal-advice.ts';
import type { Usage } from './usage.ts';

/** Warns about consumers that have not come back, and about default queue types that have changed. */
export const usageWarnings = (before: Usage, now: Usage): readonly RunFinding[] => [
  ...consumerWarnings(before, now),
  ...queueTypeWarnings(before, now),
];

function consumerWarnings(before: Usage, now: Usage): readonly RunFinding[] {
  if (before.consumers === undefined || now.consumers === undefined)
    return [notChecked('the consumers, because the cluster did not list them')];
  const missing = missingConsumers(before, now);
  if (missing.length === 0) return [];
  const list = commandToType('list_queues', ['name', 'consumers'], { 'all-vhosts': true });
  const advice = `Check their applications. To count them again: ${list}`;
  return [warning(`consumers have not come back to ${joinNames(missing)}`, '\n', advice)];
}

/** Names the queues that are known to have fewer consumers than before: `orders in shop (0 of 2)`. */
export function missingConsumers(before: Usage, { consumers }: Usage): readonly string[] {
  if (consumers === undefined) return [];
  const [then, now] = [lastingCounts(before.consumers), lastingCounts(consumers)];
  return Object.entries(before.consumers ?? {}).flatMap(([identity, expected]) => {
    const { vhost, name } = parseObjectKey(identity);
    const found = consumers[identity] ?? 0;
    const lasting = lastingIdentity(identity);
    const hasMoved = (now.get(lasting) ?? 0) >= (then.get(lasting) ?? 0);
    return found < expected && !hasMoved ? [`${queueName(vhost, name)} (${found} of ${expected})`] : [];
  });
}

/** A federation link that has moved to another node consumes from a queue with another name. */
function lastingCounts(consumers: Usage['consumers'] = {}): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [identity, count] of Object.entries(consumers)) {
    const lasting = lastingIdentity(identity);
    counts.set(lasting, (counts.get(lasting) ?? 0) + count);
  }
  return counts;
}

function queueTypeWarnings({ defaultQueueTypes: before }: Usage, { defaultQueueTypes: now }: Usage): RunFinding[] {
  if (before === undefined || now === undefined)
    return [notChecked('the default queue types, because the cluster did not list its virtual hosts')];
  const changed = Object.entries(before).filter(([vhost, type]) => Object.hasOwn(now, vhost) && now[vhost] !== type);
  if (changed.length === 0) return [];
  const names = changed.map(([vhost, type]) => `${vhost} (from ${type} to ${now[vhost]})`);
  const problem = `the default queue type has changed in ${joinNames(names)}, so clients that declare an existing queue without a type may get error 406`;
  const advice = lines(
    ...changed.slice(0, 5).map(([vhost, type]) => `To set it back: ${setDefaultQueueType(vhost, type)}`),
    'If the nodes load definitions at boot, set metadata.default_queue_type there too, or the next restart changes it again.',
  );
  return [warning(problem, '\n', advice)];
}
