import { askNodeToolOrThrow } from '../../checks/facts/node-queries.ts';
import { queueName } from '../../checks/finding.ts';
import { raisedAlarms } from '../../checks/nodes/resources.ts';
import { filledQueues, queuesWithLengths } from '../../checks/preflight/all-at-once.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, TimedOut } from '../../errors.ts';
import { type CountedQueue, totalMessages } from '../../queues/message-counts.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import { type Poll, waitUntil } from '../../runs/engine/wait-until.ts';
import { machineContext } from './outage.ts';

/**
 * Blocks all publishers, and waits until the consumers have emptied the queues. A disk alarm on one node blocks the
 * publishers of the whole cluster and lets consumers work. It is raised on the node that stops last, and ends with that
 * node's process.
 */
export async function drainQueues(engine: Engine): Promise<void> {
  const last = engine.plan.nodes.at(-1);
  if (last === undefined) return;
  const { member } = machineContext(engine, last, 'gate');
  await runClusterState(engine, 'block-publish', async (timeout) => {
    await engine.stopwatch.waiting(() => setDiskFreeLimit(member, unreachableLimit));
    const isRaised = async () => (await raisedAlarms(member)).length > 0 || `${member.name} reports no alarm yet`;
    await wait(engine, 'block-publish', timeout, isRaised);
    const message = `publishers are blocked by a disk alarm that this run raised on ${member.name}`;
    engine.emit({ event: 'note', message });
  });
  await runClusterState(engine, 'await-empty', (timeout) => awaitEmpty(engine, member, timeout));
}

/** Ends the alarm of `drainQueues`, unless a restart has ended it. Throws the errors of the node tool. */
export async function admitPublishers(engine: Engine): Promise<void> {
  const last = engine.plan.nodes.at(-1);
  if (engine.plan.options.drainQueues !== true || last?.diskFreeLimit === undefined) return;
  const { member } = machineContext(engine, last, 'gate');
  if ((await member.service.probe()).service !== 'active') return;
  await setDiskFreeLimit(member, last.diskFreeLimit);
  engine.emit({
    event: 'note',
    message: 'disk_free_limit has its original value, so this run does not block publishers',
  });
}

/** In bytes: more than any disk has free. */
const unreachableLimit = 9e15;

async function setDiskFreeLimit(member: Member, bytes: number): Promise<void> {
  await askNodeToolOrThrow(member, 'rabbitmqctl', 'set_disk_free_limit', String(bytes));
}

async function awaitEmpty(engine: Engine, { node }: Member, timeout: number): Promise<void> {
  const { clock, cluster, signal } = engine;
  const consentTo = (queues: readonly CountedQueue[]) => ({
    override: 'queued-messages',
    findings: queues.map(({ vhost = '', name = '' }) => `messages remain in ${queueName(vhost, name)}`),
  });
  const mayRemain = (queue: CountedQueue) => isAccepted(engine, consentTo([queue]));
  let filled: readonly CountedQueue[] = [];
  const isEmpty = async () => {
    filled = await filledQueues(cluster.api, { node, sleep: (ms) => clock.sleep(ms, signal) });
    const awaited = filled.filter((queue) => !mayRemain(queue) || queue.consumers !== 0);
    if (awaited.length === 0) return true;
    const reason = `messages remain in ${queuesWithLengths(awaited)}`;
    const left = totalMessages(awaited);
    // With the override, the limit is the time that the operator grants the consumers.
    return awaited.every(mayRemain) || left === undefined ? reason : { reason, left };
  };
  try {
    // One round can miss a message that is on its way to a queue, such as a dead letter.
    await wait(engine, 'await-empty', timeout, isEmpty, 2);
  } catch (error) {
    if (!(error instanceof TimedOut) || filled.length === 0) throw error;
    if (!filled.every(mayRemain)) {
      throw new CheckFailed(error.message, {
        cause: error,
        hint: 'No node was stopped. Check the consumers: a consumer that publishes on the same connection is blocked too.',
        accept: { ...consentTo(filled), lead: 'To upgrade with these messages in their queues' },
      });
    }
  }
  if (filled.length > 0) engine.emit({ event: 'warning', message: `messages remain in ${queuesWithLengths(filled)}` });
}

function wait(
  { clock, signal, stopwatch, emit }: Engine,
  state: 'block-publish' | 'await-empty',
  timeout: number,
  ask: Poll,
  times = 1,
): Promise<void> {
  const report = (reason: string) => emit({ event: 'waiting', state, reason });
  return stopwatch.waiting(() => waitUntil(ask, { clock, signal, timeout, report, times }));
}
