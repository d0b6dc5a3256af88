import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { type ChannelModel, type ConfirmChannel, connect, type Message, type Options } from 'amqplib';
import { afterAll, beforeAll, expect } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { pluginBench } from './plugin-bench.ts';
import { peerOf } from './states.ts';

export const vhost = 'moves';
type Table = Readonly<Record<string, unknown>>;

/** A node with the shovel plugin, an AMQP client, and helpers that run `move-messages` there. */
export function moveScene(lab: () => Lab) {
  const bench = pluginBench(lab, () => ['rabbitmq_shovel'], [vhost]);
  let connection: ChannelModel;
  let channel: ConfirmChannel;
  const reconnect = async () => {
    const { username, password } = lab();
    const { address } = await peerOf(lab(), bench.host);
    connection = await connect({ hostname: address, username, password, vhost });
    connection.on('error', () => {});
    channel = await connection.createConfirmChannel();
  };
  beforeAll(reconnect);
  afterAll(() => connection.close());

  const argv = (line: string) => ['move-messages', ...line.split(' '), '-p', vhost, '--api-only'];
  const count = async (queue: string) => (await channel.checkQueue(queue)).messageCount;
  const awaitCount = (queue: string, wanted: number) =>
    until(`${wanted} messages in ${queue}`, async () => (await count(queue)) === wanted);
  /** Removes and returns all messages. */
  const take = async (queue: string): Promise<readonly Message[]> => {
    const [wanted, messages]: [number, Message[]] = [await count(queue), []];
    const own = await connection.createChannel();
    await own.consume(queue, (message) => message && messages.push(message), { noAck: true });
    await until(`the messages of ${queue}`, () => messages.length >= wanted, { every: 20 });
    await own.close();
    return messages;
  };
  const ids = async (queue: string) => (await take(queue)).map(({ properties }) => Number(properties.messageId));
  return {
    ...{ bench, reconnect, count, awaitCount, take, ids },
    disconnect: () => connection.close(),
    newChannel: () => connection.createChannel(),
    declare: (name: string, type: string, args: Table = {}) =>
      channel.assertQueue(name, { arguments: { 'x-queue-type': type, ...args } }),
    /** Publishes persistent messages whose ids are these numbers. */
    async fill(queue: string, numbers: readonly number[], options: Options.Publish = {}) {
      for (const id of numbers)
        channel.sendToQueue(queue, bodyOf(id), { persistent: true, messageId: String(id), ...options });
      await channel.waitForConfirms();
    },
    /** Publishes each message again to the exchange and routing key of its delivery. */
    async retry(messages: readonly Message[]) {
      for (const { fields, content, properties } of messages)
        channel.publish(fields.exchange, fields.routingKey, content, properties);
      await channel.waitForConfirms();
    },
    async run(line: string, expected = 0) {
      const { code, stdout, stderr } = await bench.operator.run(...argv(line));
      expect(code, `${line}\n${stdout}${stderr}`).toBe(expected);
      return stdout + stderr;
    },
    /** Starts a run, and suspends its process once the target has grown. */
    async suspendWhileMoving(line: string, target: string) {
      const before = await count(target);
      const child = bench.operator.start(...argv(line));
      const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]).then(
        ([[code], ...output]) => ({ code: code as number | null, output: output.join('') }),
      );
      await until(`messages in ${target}`, async () => child.exitCode !== null || (await count(target)) > before, {
        every: 10,
      });
      child.kill('SIGSTOP');
      const send = (signal: NodeJS.Signals) => child.kill(signal) && ended;
      return { proceed: () => send('SIGCONT'), kill: () => send('SIGKILL') };
    },
    /** The temporary objects and global parameters of rabbitctl. */
    async leftovers() {
      const lists = [`exchanges/${vhost}`, 'parameters', 'global-parameters'].map((path) => bench.ask('GET', path));
      const names = ((await Promise.all(lists)).flat() as { name: string }[]).map(({ name }) => name);
      return names.filter((name) => name.startsWith('rabbitctl'));
    },
  };
}

export const range = (length: number, first = 0): number[] => Array.from({ length }, (_, index) => first + index);

/** Not UTF-8. */
export const bodyOf = (id: number): Buffer => Buffer.concat([Buffer.from([0, 255, 0xc3, 0x28]), Buffer.from(`${id}`)]);
