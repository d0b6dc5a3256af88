// bare-client.mjs publish|consume|follow COUNT SIZE FILE: the least that amqplib needs to fill or empty the queue q safely,
// or to watch the exchange $EXCHANGE, through which it also publishes if that is set.
// It publishes with 1,000 confirms outstanding, and writes only the bodies, with an fsync before each acknowledgement.
import { open } from 'node:fs/promises';
import { connect } from 'amqplib';

const [action, count, size, path] = process.argv.slice(2).map((word) => (/^\d+$/.test(word) ? Number(word) : word));
const connection = await connect(process.env.AMQP_URL, { noDelay: true });
const channel = await connection.createConfirmChannel();
const exchange = process.env.EXCHANGE ?? '';
await { publish, consume, follow }[action]();
await channel.close();
await connection.close();

function publish() {
  const body = Buffer.alloc(size, '{"order":4711}');
  const options = {
    persistent: true,
    mandatory: true,
    contentType: 'application/json',
    headers: { tenant: 'a', try: 3 },
  };
  return new Promise((resolve, reject) => {
    let [sent, confirmed] = [0, 0];
    const send = () => {
      for (; sent < count && sent - confirmed < 1000; sent++) channel.publish(exchange, 'q', body, options, onConfirm);
    };
    const onConfirm = (error) => {
      if (error) reject(error);
      else if (++confirmed === count) resolve();
      else send();
    };
    send();
  });
}

async function consume() {
  const file = await open(path, 'wx');
  await channel.prefetch(4000);
  let [bodies, received, writing] = [[], 0, Promise.resolve()];
  await new Promise((resolve, reject) => {
    const receive = (message) => {
      bodies.push(message.content);
      if (++received < count && bodies.length < 2000) return;
      const batch = Buffer.concat(bodies);
      bodies = [];
      writing = writing.then(async () => {
        await file.writeFile(batch);
        await file.sync();
        channel.ack(message, true);
      });
      if (received === count) resolve(writing);
    };
    channel.consume('q', receive).catch(reject);
  });
  await file.close();
}

async function follow() {
  const { queue } = await channel.assertQueue(`bare-follow.${process.pid}`, { exclusive: true });
  const bodies = [];
  await new Promise((resolve, reject) => {
    const receive = ({ content }) => bodies.push(content) === count && resolve();
    channel
      .consume(queue, receive, { noAck: true })
      .then(() => channel.bindQueue(queue, exchange, ''))
      .catch(reject);
  });
  process.stdout.write(Buffer.concat(bodies));
}
