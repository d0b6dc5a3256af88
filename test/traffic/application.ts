import { setTimeout as sleep } from 'node:timers/promises';
import { type Channel, connect, type Options } from 'amqplib';
import { onTestFinished } from 'vitest';
import { until } from '../lab/until.ts';

/** Starts a client that runs `setUp` on each connection, and reconnects after any error until the test ends. */
export function startApplication(target: Options.Connect, setUp: (channel: Channel) => Promise<unknown>) {
  let problem: unknown = new Error('not connected yet');
  let isStopped = false;
  const note = (error: unknown) => {
    problem = error;
  };
  const session = async () => {
    const connection = await connect(target, { timeout: 5000 });
    connection.on('error', note);
    try {
      const channel = await connection.createChannel();
      channel.on('error', note).on('close', () => note(problem ?? new Error('the channel was closed')));
      await setUp(channel);
      problem = undefined;
      while (problem === undefined && !isStopped) await sleep(100);
    } finally {
      // The broker may have closed it, or be about to.
      await Promise.race([Promise.allSettled([connection.close()]), sleep(1000)]);
    }
  };
  const ended = (async () => {
    for (; !isStopped; await sleep(500)) await session().catch(note);
  })();
  const stop = () => {
    isStopped = true;
    return ended;
  };
  onTestFinished(stop);
  const works = () => problem === undefined || Promise.reject(problem);
  return { stop, awaitWorking: () => until('the application to work', works, { seconds: 30 }) };
}

/** Declares a durable queue without a type, and consumes from it. */
export const consuming = (queue: string) => async (channel: Channel) => {
  await channel.assertQueue(queue, { durable: true });
  await channel.consume(queue, () => {});
};
