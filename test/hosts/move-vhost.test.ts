import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { killVhostMove } from './move-vhost/kills.ts';
import { back, moveScene, range, there } from './move-vhost/scene.ts';

withLab('trixie', 'move-vhost', (lab) => {
  beforeAll(() => lab().reset());
  const open = () => moveScene([lab(), lab().hosts[0] as LabHost], [lab(), lab().hosts[1] as LabHost]);

  test('rehearses, moves under a publisher, and comes back with what was declared since', async () => {
    const { vhost, blue, green, type, expectClean } = await open();
    await blue.fill('orders', 2500, {}, { userId: vhost });
    await blue.fill('payments', 100, { 'x-queue-type': 'quorum' });
    await blue.fill('live', 0);
    await type(`${there} --definitions-only`);
    await green.fill('orders', 1);
    expect(await type(there, 69)).toMatch(/green has messages already.*: orders/);
    await type('-C green purge_queue -p V orders');

    const { channel } = await blue.connect();
    const confirmed: number[] = [];
    const publishing = (async () => {
      for (let number = 0; ; number++) {
        channel.sendToQueue('live', Buffer.from(String(number)));
        await channel.waitForConfirms();
        confirmed.push(number);
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    })().catch(() => 'closed');
    expect(await type(there)).toContain(`green serves ${vhost}`);
    expect([await publishing, await blue.serves()]).toEqual(['closed', false]);
    expect((await green.numbers('live')).slice(0, confirmed.length)).toEqual(confirmed);
    expect(await green.numbers('payments')).toEqual(range(100));
    expect(await type('-C blue move-vhost status')).toContain('has moved it to green');

    await green.fill('invoices', 3);
    await type('-C green delete_queue -p V payments');
    await type(back);
    expect(await green.serves()).toBe(false);
    expect(await blue.numbers('invoices')).toEqual(range(3));
    const orders = await blue.take('orders');
    expect(orders.map(({ content }) => Number(content))).toEqual(range(2500));
    expect(orders[0]).toMatchObject({ fields: { routingKey: 'to orders' }, properties: { userId: vhost } });
    await expectClean();
  });

  test('a killed run is resumed', async () => {
    expect(await killVhostMove(await open(), 20)).toBeGreaterThan(2);
  });
});
