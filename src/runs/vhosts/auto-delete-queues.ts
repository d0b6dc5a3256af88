// An auto-delete queue is deleted with its last consumer, so a lock-out takes its backlog along. No holding queue can
// prevent that, because only the client knows when it declares the queue again.

import { consumerItems } from '../../api/connections.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { hasStatisticsDisabled } from '../../api/overview.ts';
import { listQueueRecords, listQueues } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { type Clock, systemClock } from '../../async/clock.ts';
import { collectItems } from '../../async/items.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { CheckFailed } from '../../errors.ts';
import { messagesText } from '../../queues/message-counts.ts';
import { isLifted, wasNamed } from '../engine/consent.ts';
import type { Engine } from '../engine/engine.ts';

interface Backlog {
  readonly name: string;
  readonly messages?: number | undefined;
}

/** Consumers that take a queue's messages within this time take them as they arrive. */
const flowSeconds = 2;
const pollMs = 250;

/** Returns the auto-delete queues that have consumers and do not run empty. Throws API errors. */
async function findBacklogs(api: ManagementApi, vhost: string, sleep: Clock['sleep']): Promise<readonly Backlog[]> {
  const records = await listQueueRecords(api, vhost, ['auto_delete', 'exclusive']);
  let backlogs: readonly Backlog[] = records.flatMap(({ name = '', auto_delete, exclusive }) =>
    auto_delete && !exclusive ? { name } : [],
  );
  let allowed: ReadonlyMap<unknown, number> | undefined;
  for (let waited = 0; backlogs.length > 0 && waited <= 1000 * flowSeconds; waited += pollMs) {
    if (waited > 0) await sleep(pollMs);
    const counts = new Map((await listQueues(api, vhost, ['messages'])).map(({ name, messages }) => [name, messages]));
    // A queue without a count is down, or deleted by now. It has no consumer to lose.
    backlogs = backlogs.map(({ name }) => ({ name, messages: counts.get(name) })).filter(({ messages }) => messages);
    if (backlogs.length === 0) break;
    allowed ??= await passingThrough(api, vhost, backlogs);
    backlogs = backlogs.filter(({ name, messages = 0 }) => messages > (allowed?.get(name) ?? messages));
  }
  return backlogs;
}

/**
 * Returns how many messages are no backlog, for each queue that has consumers: one for each consumer to work on, or
 * what they acknowledge within `flowSeconds`. Without statistics, every queue may have a consumer.
 */
async function passingThrough(api: ManagementApi, vhost: string, backlogs: readonly Backlog[]) {
  if (await hasStatisticsDisabled(api)) return new Map(backlogs.map(({ name }) => [name, 0]));
  const [consumers, sampled] = await Promise.all([
    collectItems(consumerItems(api, vhost, ['queue'])),
    listQueues(api, vhost, ['message_stats']),
  ]);
  const rateOf = (queue: object) => Number(asRecord(asRecord(asRecord(queue).message_stats).ack_details).rate ?? 0);
  const rates = new Map(sampled.map((queue) => [queue.name, rateOf(queue)]));
  const byQueue = [...Map.groupBy(consumers, ({ queue }) => queue?.name)];
  return new Map(byQueue.map(([name, { length }]) => [name, Math.max(length, flowSeconds * (rates.get(name) ?? 0))]));
}

const problemOf = (place: string, backlogs: readonly Backlog[]): string =>
  `disconnecting the clients of ${place} deletes these auto-delete queues with their backlog: ${joinNames(backlogs.map(({ name, messages }) => `${name} (${messagesText(messages)})`))}`;

const advice = 'Let their consumers empty them first.';

/** Blocks a plan whose lock-out would delete a backlog. `place` names the virtual host or its cluster. Throws API errors. */
export async function autoDeleteFindings(
  api: ManagementApi,
  vhost: string,
  place = vhost,
): Promise<readonly RunFinding[]> {
  const backlogs = await findBacklogs(api, vhost, systemClock.sleep);
  if (backlogs.length === 0) return [];
  const objects = backlogs.map(({ name }) => ({ kind: 'queue' as const, vhost, name }));
  return [{ level: 'blocker', override: 'message-loss', problem: problemOf(place, backlogs), objects, advice }];
}

/** Counts again just before a lock-out. Throws CheckFailed unless the operator has accepted the loss. */
export async function refuseAutoDeleteLoss(engine: Engine, vhost: string, place = vhost): Promise<void> {
  const { cluster, plan, clock, signal } = engine;
  if (plan.options.overrides.includes('message-loss')) return;
  const subject = ({ name }: Backlog) => `queue ${queueName(vhost, name)}`;
  const finding = (backlog: Backlog) => `${subject(backlog)} is deleted with its backlog`;
  const backlogs = (await findBacklogs(cluster.api, vhost, (ms) => clock.sleep(ms, signal))).filter(
    (one) => !isLifted(engine, 'message-loss', subject(one)) && !wasNamed(plan.accepted, finding(one)),
  );
  if (backlogs.length === 0) return;
  throw new CheckFailed(problemOf(place, backlogs), {
    hint: advice,
    accept: { override: 'message-loss', findings: backlogs.map(finding), lead: 'To accept the loss of these messages' },
  });
}
