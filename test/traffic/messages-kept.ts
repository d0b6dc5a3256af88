import { setTimeout as sleep } from 'node:timers/promises';
import type { ChannelModel } from 'amqplib';
import { Sessions } from './sessions.ts';

export interface Broker {
  readonly address: string;
  readonly username: string;
  readonly password: string;
}

const maxAttempts = 6;
/** In ms. */
const attemptTimeout = 45_000;

/**
 * Publishes messages 1 to `count`, and resolves when the broker has confirmed all of them. Only unconfirmed messages
 * are sent again, so a retry cannot hide the loss of a confirmed one. It can add duplicates.
 */
export async function publishAll(broker: Broker, queue: string, count: number): Promise<void> {
  const unconfirmed = new Set(Array.from({ length: count }, (_, index) => String(index + 1)));
  await withRetries(broker, `publishing to ${queue}`, async (connection) => {
    const channel = await connection.createConfirmChannel();
    // The broker also confirms a message that no queue took.
    const returned = new Set<string>();
    channel.on('return', ({ content }) => returned.add(content.toString()));
    await new Promise((resolve, reject) => {
      channel.on('error', reject);
      for (const body of [...unconfirmed]) {
        channel.sendToQueue(queue, Buffer.from(body), { persistent: true, mandatory: true }, (error) => {
          if (!error && !returned.has(body)) unconfirmed.delete(body);
        });
      }
      channel.waitForConfirms().then(resolve, reject);
    });
    if (unconfirmed.size > 0) throw new Error(`no queue took ${unconfirmed.size} messages`);
  });
}

/** Counts the distinct messages in a quorum queue or a stream from its beginning, without removing them. */
export async function countMessages(
  broker: Broker,
  queue: string,
  { expected, isStream }: { readonly expected: number; readonly isStream: boolean },
): Promise<number> {
  const seen = new Set<string>();
  await withRetries(broker, `reading ${queue}`, async (connection) => {
    const channel = await connection.createChannel();
    await new Promise<void>((resolve, reject) => {
      channel.on('error', reject);
      const read = (message: { readonly content: Buffer } | null) => {
        if (message !== null) seen.add(message.content.toString());
        if (seen.size >= expected) resolve();
      };
      // Nothing is acknowledged, so the prefetch needs room for the duplicates of `publishAll`.
      channel
        .prefetch(expected * maxAttempts)
        .then(() => channel.consume(queue, read, { arguments: isStream ? { 'x-stream-offset': 'first' } : {} }))
        .then(() => sleep(20_000, undefined, { ref: false }))
        .then(resolve, reject);
    });
  });
  return seen.size;
}

/** Right after a queue or stream is declared, the broker may close the connection with 541 (INTERNAL-ERROR). */
async function withRetries(
  broker: Broker,
  what: string,
  work: (connection: ChannelModel) => Promise<void>,
): Promise<void> {
  const sessions = new Sessions({ ...broker, addresses: [broker.address] });
  for (let attempt = 1; ; attempt++) {
    try {
      return await sessions.once((connection) => Promise.race([work(connection), timeOut()]));
    } catch (cause) {
      if (attempt === maxAttempts) throw new Error(`${what} failed ${attempt} times: ${String(cause)}`, { cause });
      await sleep(attempt * 1000);
    }
  }
}

async function timeOut(): Promise<never> {
  await sleep(attemptTimeout, undefined, { ref: false });
  throw new Error(`no answer within ${attemptTimeout} ms`);
}
