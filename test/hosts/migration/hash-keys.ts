import { expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import { Operator } from '../operator.ts';
import { bodies, numbers, Scene } from './scene.ts';

/** Describes the migration of queues behind a consistent-hash exchange. The plugins of a migration must be enabled. */
export function describeHashKeys(lab: () => Lab): void {
  test('a consistent-hash exchange keeps its keys, and blocks without the node tool', async ({ onTestFinished }) => {
    const scene = await new Scene(lab()).open();
    const operator = new Operator(lab(), { hosts: lab().hosts });
    const succeed = async (...argv: readonly string[]) => {
      const { code, stdout, stderr } = await operator.run('-n', scene.host.node, ...argv);
      expect(code, stdout + stderr).toBe(0);
    };
    onTestFinished(async () => {
      await scene.close();
      await succeed('plugins', 'disable', 'rabbitmq_consistent_hash_exchange');
      operator.leave();
    });
    await succeed('plugins', 'enable', 'rabbitmq_consistent_hash_exchange');
    const queues = ['shard-3', 'stays', 'shard-1', 'shard-2'];
    await scene.client(async (channel) => {
      await channel.assertExchange('hash', 'x-consistent-hash');
      for (const [index, queue] of queues.entries()) {
        await channel.assertQueue(queue);
        await channel.bindQueue(queue, 'hash', String(10 - index));
      }
    });
    const keysByQueue = async () => {
      await scene.client(async (channel) => numbers(100).map((key) => channel.publish('hash', key, Buffer.from(key))));
      return Promise.all(queues.map(async (queue) => bodies(await scene.drain(queue))));
    };
    const before = await keysByQueue();
    const run = ['run', '-p', scene.vhost, '--pattern', '^shard'];
    expect(await scene.migrate(run)).toMatchObject({ code: 69, output: expect.stringContaining('--allow-moved-keys') });
    await succeed('migrate-queues', ...run, '--yes');
    expect(await scene.types()).toMatchObject({ 'shard-1': 'quorum', stays: 'classic' });
    expect(await keysByQueue()).toEqual(before);
  });
}
