import { setTimeout } from 'node:timers/promises';
import { getQueue, getQueueCounts, type Queue } from '../api/queues.ts';
import { systemClock } from '../async/clock.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { Unavailable } from '../errors.ts';
import { isServing } from '../queues/shards.ts';
import { findWithheld, withheldText } from '../queues/withheld-messages.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { AmqpSession } from './session.ts';

/** In ms. The state and the counts over HTTP follow the queue within about 5 s. */
const [pause, patience] = [250, 15_000];

/**
 * Counts a queue's ready messages and consumers. A quorum queue whose leader is gone or slow answers with two zeros, so
 * these count only if they repeat and HTTP does not contradict them. Throws Unavailable if the queue does not serve.
 */
export async function countQueue(
  session: AmqpSession,
  { api }: Pick<Cluster, 'api'>,
  vhost: string,
  { name = '', type }: Queue,
): ReturnType<AmqpSession['count']> {
  for (let waited = 0; ; waited += pause) {
    const count = await session.count(name);
    if (type !== 'quorum' || count.ready > 0 || count.consumers > 0) return count;
    if (waited >= 2 * pause) {
      const { state } = await getQueue(api, vhost, name);
      const serves = state === undefined || isServing(state);
      if (serves && (await getQueueCounts(api, vhost, name)).messages_ready === 0) return count;
      if (waited >= patience) {
        throw new Unavailable(`quorum queue "${name}" does not report its messages`, {
          hint: `It may have no leader. Check its members: ${commandToType('quorum_status', [name], { vhost })}`,
          reached: true,
        });
      }
    }
    await setTimeout(pause);
  }
}

/** Says what a `reader`, such as a dump, will lack because the quorum queue does not deliver it. Throws API errors. */
export async function describeWithheld(
  cluster: Cluster,
  vhost: string,
  queue: string,
  signal: AbortSignal,
  reader: string,
): Promise<string | undefined> {
  const counts = await getQueueCounts(cluster.api, vhost, queue);
  if (counts.messages === undefined && hasFeature((await cluster.version()).rabbitmq, 'quorum_delayed_messages'))
    return `queue "${queue}" does not report its messages, so the ${reader} may lack delayed ones`;
  const [withheld] = await findWithheld(cluster.api, vhost, [counts], (ms) => systemClock.sleep(ms, signal));
  return withheld && `the ${reader} lacks what queue "${queue}" does not deliver now: ${withheldText(withheld)}`;
}
