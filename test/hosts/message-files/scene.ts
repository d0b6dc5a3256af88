import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ConfirmChannel, connect } from 'amqplib';
import { run } from '../../lab/child-process.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { type AsAdministrator, asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';

/** A virtual host on one node, with an operator and two AMQP clients. */
export class MessageScene {
  /** The name needs quoting in a URL. */
  readonly vhost = 'files/100%41';
  readonly host: LabHost;
  readonly operator: Operator;
  readonly url: string;
  readonly #ask: AsAdministrator;

  /** `asked` is the node that rabbitctl asks, if it is not the one with the queues. */
  constructor(lab: Lab, asked?: LabHost) {
    this.host = lab.host(`${lab.prefix}1`);
    this.operator = new Operator(lab, { hosts: [asked ?? this.host] });
    this.#ask = asAdministrator(lab, this.host);
    const login = `${lab.username}:${encodeURIComponent(lab.password)}`;
    this.url = `amqp://${login}@${this.host.address}/${encodeURIComponent(this.vhost)}`;
  }

  async open(): Promise<this> {
    await this.ask('PUT', 'vhosts/V', {});
    return this;
  }

  async close(): Promise<void> {
    this.operator.leave();
    await this.ask('DELETE', 'vhosts/V');
  }

  /** `V` in the path stands for the virtual host. */
  ask(method: string, path: string, body?: unknown): Promise<unknown> {
    return this.#ask(method, path.replace('/V', `/${encodeURIComponent(this.vhost)}`), body);
  }

  file(name: string): string {
    return join(this.operator.home, name);
  }

  /** The words of a command line, in which `@NAME` is a file of the operator. */
  words(line: string): readonly string[] {
    return ['-p', this.vhost, ...line.split(' ').map((word) => (word[0] === '@' ? this.file(word.slice(1)) : word))];
  }

  run(line: string, input?: string) {
    return this.operator.runAs(input === undefined ? {} : { input }, ...this.words(line));
  }

  async declare(name: string, type: string, more: object = {}, autoDelete = false): Promise<void> {
    const body = { durable: true, auto_delete: autoDelete, arguments: { 'x-queue-type': type, ...more } };
    await this.ask('PUT', `queues/V/${name}`, body);
  }

  /** Runs other-client.py, which needs Debian's python3-pika. */
  async otherClient(...words: readonly string[]): Promise<readonly unknown[]> {
    return JSON.parse(
      await run(['/usr/bin/python3', join(import.meta.dirname, 'other-client.py'), this.url, ...words]),
    );
  }

  async withChannel<T>(work: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
    const connection = await connect(this.url);
    connection.on('error', () => {});
    try {
      const channel = await connection.createConfirmChannel();
      channel.on('error', () => {});
      const result = await work(channel);
      await channel.close();
      return result;
    } finally {
      await connection.close();
    }
  }

  /** Publishes persistent messages whose bodies are the numbers from 0, padded to `size` bytes. */
  fill(queue: string, count: number, size = 0): Promise<void> {
    return this.withChannel(async (channel) => {
      for (const number of upTo(count)) {
        channel.sendToQueue(queue, Buffer.from(String(number).padEnd(size)), { persistent: true });
        if (number % 1000 === 999) await channel.waitForConfirms();
      }
      await channel.waitForConfirms();
    });
  }

  count(queue: string): Promise<number> {
    return this.withChannel(async (channel) => (await channel.checkQueue(queue)).messageCount);
  }

  async awaitCount(queue: string, count: number): Promise<void> {
    await until(`${count} messages in ${queue}`, async () => (await this.count(queue)) === count);
  }

  /** Removes the ready messages, and returns their numbers. */
  drain(queue: string): Promise<readonly number[]> {
    return this.withChannel(async (channel) => {
      const { messageCount } = await channel.checkQueue(queue);
      const numbers: number[] = [];
      await channel.consume(queue, (message) => numbers.push(Number(message?.content)), { noAck: true });
      await until(`the messages of ${queue}`, () => numbers.length >= messageCount, { every: 20 });
      return numbers;
    });
  }

  /** The numbers in the whole lines of a file. */
  numbersIn(name: string): readonly number[] {
    const lines = readFileSync(this.file(name), 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => Number(JSON.parse(line).payload));
  }
}

export const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index);

/** Lines of a message file, with these numbers as bodies. */
export const linesOf = (numbers: readonly number[]): string =>
  numbers.map((number) => `{"version":1,"properties":{"delivery_mode":2},"payload":"${number}"}\n`).join('');

/** Collects the stderr of a running command. */
export function watch(child: ChildProcess): { stderr: string; readonly code: Promise<number | null> } {
  const watched = { stderr: '', code: once(child, 'close').then(([code]) => code) };
  child.stderr?.on('data', (chunk) => {
    watched.stderr += chunk;
  });
  child.stdin?.on('error', () => {});
  return watched;
}
