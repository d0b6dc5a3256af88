import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import type { Broker } from '../move-vhost/broker.ts';
import { back, moveScene, there } from '../move-vhost/scene.ts';
import { Operator } from '../operator.ts';

const timeout = 300_000;
const quorum = { 'x-queue-type': 'quorum' };
const count = (broker: Broker, queue: string) =>
  broker.use(async (channel) => (await channel.checkQueue(queue)).messageCount);

/** Returns the number of messages that are left after 25 returns of each. */
async function survivors(broker: Broker, queue: string) {
  await broker.use(async (channel) => {
    for (let round = 0; round < 25; round++) {
      for (let held = 0; held < 3; held++) await channel.get(queue);
      channel.nackAll();
      await sleep(100);
    }
  });
  await sleep(1000);
  return count(broker, queue);
}

withOwnLab({ suite: '3.13', hosts: 1, prefix: 'xa' }, 'losses between', (older) =>
  withOwnLab({ suite: '4.2', hosts: 1, prefix: 'xb' }, 'and', (newer) => {
    const open = () => moveScene([older(), older().hosts[0] as LabHost], [newer(), newer().hosts[0] as LabHost]);

    test('move-vhost keeps the retries, and takes no delivery limit back', { timeout }, async () => {
      const { blue, green, type } = await open();
      await blue.ask('PUT', 'operator-policies/V/cap', { pattern: '^capped', definition: { 'max-length': 90 } });
      const limits = { plain: {}, capped: {}, few: { 'x-delivery-limit': 5 } };
      for (const [name, args] of Object.entries(limits)) await blue.fill(name, 3, { ...args, ...quorum });
      expect(await type(there)).toMatch(/capped.*plain.*cap-quorum.*keep-retries/s);
      expect(await Promise.all(Object.keys(limits).map((name) => survivors(green, name)))).toEqual([3, 3, 0]);
      await type(back);
      expect(await blue.ask('GET', 'operator-policies/V')).toMatchObject([{ name: 'cap' }]);
      expect(await count(blue, 'plain')).toBe(3);
    });

    test('move-vhost loses no message that RabbitMQ 4 finds too large', { timeout }, async () => {
      const { blue, type } = await open();
      await blue.fill('large', 0);
      await blue.use((channel) => channel.sendToQueue('large', Buffer.alloc(20 * 2 ** 20), { persistent: true }));
      expect(await type(there, 75)).toContain('max_message_size');
      await type('-C blue move-vhost abort --yes', 76);
      expect(await count(blue, 'large')).toBe(1);
    });

    test.for([
      ['max-length', 4],
      ['max-length-bytes', 4],
    ])('load-messages and its dry run refuse a file that exceeds %s', { timeout }, async ([key, limit]) => {
      const { blue, operator, type } = await open();
      await blue.fill('short', 2, { [`x-${key}`]: limit });
      const file = join(dirname(operator.configFile), 'messages');
      writeFileSync(file, '{"version":1,"routing_key":"short","payload":"x"}\n'.repeat(3));
      const load = `-C blue load-messages ${file} -p V --to short`;
      const refusal = await type(`${load} --dry-run`, 69);
      expect(refusal).toMatch(/"short".*drops about 1 of its oldest/);
      expect(await type(load, 69)).toBe(refusal);
      expect(await type(`${load} --from-line 2 --dry-run -o json`)).toContain('would load 2 messages');
      expect(await count(blue, 'short')).toBe(2);
      expect(await type(`${load} --allow-message-loss`)).toContain('Loaded 3 messages');
      expect(await count(blue, 'short')).toBe(4);
    });

    test.for([
      ['blue', 15672],
      ['blue', 1],
      ['green', 15672],
      ['green', 1],
    ] as const)(
      'a policy on %s keeps an alternate exchange, with HTTP on port %i',
      { timeout },
      async ([side, port]) => {
        const scene = await open();
        const broker = scene[side];
        if (side === 'green') await broker.create();
        await broker.fill('rest', 0);
        await broker.use((channel) => channel.bindQueue('rest', 'amq.fanout', ''));
        await broker.ask('PUT', 'policies/V/ae', {
          pattern: '^amq.topic',
          definition: { 'alternate-exchange': 'amq.fanout' },
        });
        const operator = new Operator(broker.lab, { hosts: [broker.host], api: { url: `http://{host}:${port}` } });
        onTestFinished(() => operator.leave());
        /** Returns the exit code, and how many unroutable messages have arrived once one more is sent. */
        const outcome = async (...more: readonly string[]) => {
          const line = ['-p', scene.vhost, 'limit', '.', '{"max-length":500}', '--priority', '1', ...more];
          const { code, stderr } = await operator.run('set_policy', ...line);
          expect(stderr.includes('would lose its alternate'), stderr).toBe(!more.includes('queues'));
          await broker.use((channel) => channel.publish('amq.topic', 'nobody', Buffer.of()));
          return [code, await count(broker, 'rest')];
        };
        expect(await outcome()).toEqual([69, 1]);
        expect(await outcome('--apply-to', 'queues')).toEqual([0, 2]);
        expect(await outcome('--allow-message-loss')).toEqual([0, 2]);
      },
    );
  }),
);
