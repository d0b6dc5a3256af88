import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { reportToStderr as report } from '../lab/report.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import type { Broker } from './move-vhost/broker.ts';
import { back, moveScene, range, there } from './move-vhost/scene.ts';

const queues = { classic: {}, quorum: { 'x-queue-type': 'quorum' } };
const policy = { pattern: '^classic$', 'apply-to': 'queues', priority: 3, definition: { 'max-length': 100_000 } };
const narrow = { configure: '^$', write: '^amq\\.direct$', read: '^$' };

/** Sends each number from `first` on to both queues until the broker closes the connection. Returns the last confirmed. */
async function publishUntilClosed(broker: Broker, user: string, first: number) {
  const { channel } = await broker.connect(user, 'other secret');
  const send = async (number: number) => {
    for (const queue of Object.keys(queues))
      channel.publish('amq.direct', `to ${queue}`, Buffer.from(String(number)), { persistent: true });
    await channel.waitForConfirms();
    return true;
  };
  await send(first);
  return {
    last: (async () => {
      let last = first;
      while (await send(last + 1).catch(() => false)) await sleep(20, last++);
      return last;
    })(),
  };
}

withOwnLab({ suite: 'bullseye', hosts: 1, prefix: 'fwo' }, 'move-vhost from the oldest version', (old) => {
  withOwnLab({ suite: 'forky', hosts: 1, prefix: 'fwg' }, 'to the newest', (newest) => {
    test('goes there and back under a publisher', { timeout: 600_000 }, async ({ onTestFinished }) => {
      const scene = await moveScene([old(), old().hosts[0] as LabHost], [newest(), newest().hosts[0] as LabHost]);
      const { vhost, blue, green, type, expectClean } = scene;
      const user = `${vhost}-sender`;
      onTestFinished(async () => {
        await Promise.allSettled([blue, green].map((side) => side.ask('DELETE', `users/${user}`)));
      });
      await blue.ask('PUT', `users/${user}`, { password: 'other secret', tags: 'monitoring,policymaker' });
      await blue.ask('PUT', `permissions/V/${user}`, narrow);
      await blue.ask('PUT', 'policies/V/cap', policy);
      for (const [queue, args] of Object.entries(queues)) await blue.fill(queue, 1000, args);

      const confirmed = range(1000);
      const move = async (line: string, from: Broker, to: Broker, first: number) => {
        const publisher = await publishUntilClosed(from, user, first);
        const output = await type(line);
        expect(output).toContain(`${to.name} serves ${vhost}`);
        confirmed.push(...range((await publisher.last) - first + 1).map((number) => first + number));
        expect([await from.serves(), await to.serves()]).toEqual([false, true]);
        for (const queue of Object.keys(queues))
          expect(await to.ask('GET', `queues/V/${queue}`)).toMatchObject({ type: queue, durable: true });
        expect(await to.ask('GET', `permissions/V/${user}`)).toMatchObject(narrow);
        await expectClean();
      };

      await move(there, blue, green, 100_000);
      expect(await green.ask('GET', 'policies/V/cap')).toMatchObject(policy);
      expect(await green.ask('GET', `users/${user}`)).toMatchObject({ tags: ['monitoring', 'policymaker'] });
      for (const [queue, args] of Object.entries(queues)) await green.fill(`new ${queue}`, 5, args);
      await green.ask('PUT', 'policies/V/new', { ...policy, pattern: '^new ' });

      await move(back, green, blue, 200_000);
      expect(await blue.ask('GET', 'policies/V/new')).toMatchObject({ ...policy, pattern: '^new ' });
      const isConfirmed = new Set(confirmed);
      for (const queue of Object.keys(queues)) {
        const numbers = await blue.numbers(queue);
        report(`  ${queue}: ${confirmed.length} confirmed, ${numbers.length} arrived`);
        // The lock-out can take the confirm of a message that the queue has got.
        expect(numbers.filter((number) => isConfirmed.has(number))).toEqual(confirmed);
        expect(await blue.ask('GET', `queues/V/new%20${queue}`)).toMatchObject({ type: queue });
        expect(await blue.numbers(`new ${queue}`)).toEqual(range(5));
      }
    });
  });
});
