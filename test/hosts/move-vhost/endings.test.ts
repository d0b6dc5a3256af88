import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { beside, serveBilling } from './billing.ts';
import { killVhostMove } from './kills.ts';
import { type MoveScene, moveScene, range, there } from './scene.ts';

const abort = '-C blue move-vhost abort --yes';
const resume = '-C blue move-vhost resume --yes';
const long = { timeout: 1_200_000 };

type Stored = { name: string; value: { version: number; moves: string } };

function hookIn({ operator }: MoveScene, script: string, name = 'hook'): string {
  const file = join(operator.home, name);
  writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o700 });
  return file;
}

/** The printed command after these words. */
const advice = (text: string, lead: string) =>
  new RegExp(`${lead}.*: rabbitctl (.*)`).exec(text)?.[1]?.replaceAll("'", '') ?? expect.fail(text);

withLab('3.13', 'the endings of move-vhost from', (older) =>
  withLab('forky', 'to', (newer) => {
    const first = (lab: typeof older) => lab().hosts[0] as LabHost;
    const open = () => moveScene([older(), first(older)], [newer(), first(newer)]);
    beforeAll(async () => {
      await Promise.all([older().reset(), newer().reset()]);
    });

    test.for(['classic', 'quorum'])('abort leaves green its own messages in %s queues, and opens it', async (kind) => {
      const scene = await open();
      const { blue, green, type } = scene;
      await blue.fill('orders', 50, { 'x-queue-type': kind });
      const expectBilling = await serveBilling(scene, 'orders', { 'x-queue-type': kind });
      if (kind === 'classic') await type(`${beside} --definitions-only`);
      await type(`${beside} --hook-switch false`, 75);
      expect(await type(abort, 76)).toMatch(/got 50 messages back.*orders \(20\).*green is open again/s);
      await expectBilling();
      expect([await blue.numbers('orders'), await green.serves()]).toEqual([range(50), false]);
      await expect(blue.ask('GET', 'queues/V/invoices')).rejects.toThrow('404');
      await scene.expectClean();
    });

    test('abort returns a reject-publish queue that exceeds its limit', async () => {
      const scene = await open();
      const { blue, type } = scene;
      await blue.fill('jobs', 110);
      await type(`${there} --hook-switch false`, 75);
      const definition = { 'max-length': 100, overflow: 'reject-publish' };
      await blue.ask('PUT', 'policies/V/full', { pattern: '.', definition });
      expect(await type(abort, 76)).toContain('got 110 messages back');
      expect(await blue.numbers('jobs')).toEqual(range(110));
    });

    test('an older record on blue stops the abort, and the printed command ends the run', async () => {
      const scene = await open();
      const { blue, green, type, operator } = scene;
      const [waits, goes] = [join(operator.home, 'waits'), join(operator.home, 'goes')];
      await blue.fill('orders', 5);
      const hook = hookIn(scene, `touch ${waits}; until test -e ${goes}; do sleep 0.1; done`);
      const moving = type(`${there} --hook-switch ${hook}`);
      await expect.poll(() => existsSync(waits), { timeout: 120_000 }).toBe(true);
      const stored = await blue.ask<Stored[]>('GET', 'global-parameters');
      writeFileSync(goes, '');
      await moving;
      for (const { name, value } of stored.filter((one) => one.name.startsWith('rabbitctl')))
        await blue.ask('PUT', `global-parameters/${name}`, { value });
      const refusal = await type(`${abort} --take-over`, 69);
      expect([await blue.serves(), await green.serves()]).toEqual([false, true]);
      expect(await type(advice(refusal, 'To end the run'))).toContain('green serves');
      expect([await blue.serves(), await green.numbers('orders')]).toEqual([false, range(5)]);
      await scene.expectClean();
    });

    test('a green that was rebuilt from definitions does not count as finished', async () => {
      const { blue, green, type } = await open();
      await blue.fill('orders', 5);
      // Green refuses this message, so the move pauses half-way.
      await blue.use((channel) => channel.sendToQueue('orders', Buffer.alloc(17 * 2 ** 20, '7')));
      await type(there, 75);
      await green.remove();
      await green.create();
      await green.fill('orders', 0);
      expect(await type(resume, 75)).toContain('does not lead to the target');
      expect(await type(`${abort} --allow-unreached-node`, 76)).toMatch(/clear_permissions.*set_vhost_limits/s);
      expect(await blue.serves()).toBe(true);
    });

    test('abort changes nothing while green is open by hand', async () => {
      const { blue, green, type } = await open();
      await blue.fill('orders', 5);
      await type(`${there} --hook-switch false`, 75);
      await green.ask('DELETE', 'vhost-limits/V/max-connections');
      const refusal = await type(abort, 69);
      expect(await blue.serves()).toBe(false);
      await type(advice(refusal, 'To abort it'));
      await type(abort, 76);
      expect([await blue.numbers('orders'), await green.serves()]).toEqual([range(5), false]);
    });

    test('a pause warns of a restart of green, and the abort counts what one has dropped', async () => {
      const { blue, green, type } = await open();
      await blue.fill('mail', 100, {}, { persistent: false });
      expect(await type(`${there} --hook-switch false`, 75)).toMatch(/restart of green.*abort first/);
      await green.host.stopBroker();
      await green.host.startBroker();
      expect(await type(abort, 76)).toMatch(/lack messages.*mail \(100 before the move, 0 after it\)/);
    });

    test('resume takes a hook at another path, keeps it, and counts the duplicates', async () => {
      const scene = await open();
      const { blue, green, type, operator } = scene;
      const seen = join(operator.home, 'seen');
      await blue.fill('orders', 10);
      const hook = hookIn(scene, `echo $0 >> ${seen}; test $(wc -l < ${seen}) = 3`);
      await type(`${there} --hook-switch ${hook}`, 75);
      renameSync(hook, `${hook}-2`);
      expect(await type(resume, 69)).toContain('resume --hook-switch PROGRAM');
      await type(`${resume} --hook-switch ${hook}-2`, 75);
      // As if blue had forgotten three acknowledgements.
      await blue.ask('DELETE', 'vhost-limits/V/max-connections');
      await blue.fill('orders', 3);
      expect(await type(resume)).toMatch(/got 13 messages.*Up to 3 messages may be there twice/s);
      expect(readFileSync(seen, 'utf8')).toBe(`${hook}\n${hook}-2\n${hook}-2\n`);
      expect(await green.numbers('orders')).toHaveLength(13);
    });

    test('binary correlation data pauses the move, and its copy lacks the header', async () => {
      const { vhost, blue, green, type } = await open();
      await blue.fill('replies', 0);
      // amqplib cannot send such a string.
      const publish = `X = rabbit_misc:r(<<"${vhost}">>, exchange, <<>>),
        P = rabbit_basic:properties([{headers, [{<<"x-correlation-id">>, longstr, <<255, 0>>}]}]),
        {ok, M} = mc_amqpl:message(X, <<"replies">>, rabbit_basic:build_content(P, <<"7">>)),
        ok = rabbit_queue_type:publish_at_most_once(X, M).`;
      expect(await blue.host.run(['rabbitmqctl', 'eval', publish])).toMatchObject({ code: 0 });
      const paused = await type(there, 75);
      expect(paused).toContain('a copy arrives without it');
      await type(advice(paused, 'To copy such messages'));
      const [copy] = await green.take('replies');
      expect([String(copy?.content), copy?.properties.headers]).toEqual(['7', {}]);
    });

    test('beside another application, a run that is killed at any write is resumed', long, async () => {
      expect(await killVhostMove(await open(), 4, undefined, true)).toBeGreaterThan(8);
    });

    test.for([12, 36, 56, 64])('beside another application, a kill at write %i is aborted', long, async (at) => {
      expect(await killVhostMove(await open(), 5, at, true)).toBeGreaterThan(0);
    });
  }),
);
