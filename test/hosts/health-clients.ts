import { setTimeout as wait } from 'node:timers/promises';
import { connect } from 'amqplib';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { toolSays } from './states.ts';

/** Connects AMQP clients that cause health findings on a node. */
export async function clientsOf(lab: Lab, first: LabHost) {
  await toolSays(first, 'set_permissions', lab.username, '.*', '.*', '.*');
  const open = async () => {
    const { address: hostname } = first;
    const opened = await connect({ hostname, username: lab.username, password: lab.password, protocol: 'amqp' });
    // Tests stop the node while the connection is open.
    opened.on('error', () => {});
    return opened;
  };
  const connection = await open();
  const channel = await connection.createChannel();
  return {
    /** Declares a queue with three messages, two of them delivered but unacknowledged. */
    longQueue: async () => {
      await channel.assertQueue('long', { durable: true });
      for (let count = 0; count < 3; count++) channel.sendToQueue('long', Buffer.from('x'));
      await channel.prefetch(2);
      await channel.consume('long', () => {});
    },
    replicatedQueue: () =>
      channel.assertQueue('replicated', { durable: true, arguments: { 'x-queue-type': 'quorum' } }),
    /** Declares a deprecated kind of queue: neither durable nor exclusive. */
    transientQueue: () => channel.assertQueue('transient', { durable: false }),
    /** Opens and closes connections and channels until `stop` is called. */
    churn: () => {
      let going = true;
      const ended = (async () => {
        while (going) {
          const brief = await open();
          await brief.createChannel();
          await brief.close();
          await wait(200);
        }
      })();
      // `stop` rethrows the error. An earlier failure of the test takes precedence.
      ended.catch(() => {});
      return {
        stop: async () => {
          going = false;
          await ended;
        },
      };
    },
    close: () => connection.close().catch(() => {}),
  };
}
