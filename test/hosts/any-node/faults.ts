import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { until } from '../../lab/until.ts';
import { range } from '../move-scene.ts';
import { Operator } from '../operator.ts';
import { fill, type Scene } from './scene.ts';

/** The tests in which the third node is killed. */
export function describeFaults(scene: () => Scene): void {
  test('a move keeps its messages if the node of the target dies near the end of a batch', async () => {
    const victim = scene().host('outsider');
    await scene().client('outsider', '/', (channel) => fill(channel, 'target', 'classic', 0));
    await scene().client('leader', '/', async (channel) => {
      for (const name of ['named', 'matched']) await fill(channel, name, 'quorum', 0);
      await fill(channel, 'log', 'stream', 0);
      await fill(channel, 'alone', 'quorum', 0, { args: { 'x-quorum-initial-group-size': 1 } });
      await fill(channel, 'source', 'quorum', 500, { args: { 'x-delivery-limit': 20 } });
      await until('the count', async () => ((await scene().ask('GET', 'queues/%2F/source')) as Queue).messages === 500);

      // The batch cannot end while this client holds ten of its messages.
      const operator = await beforeFirstBatch(scene(), async () => {
        for (const _ of range(10)) await channel.get('source');
      });
      const moving = operator.run(
        ...'move-messages source --to target --limit 500 --state-timeout move=15 --yes'.split(' '),
      );
      const arrival = until('most of the batch', async () => (await channel.checkQueue('target')).messageCount === 490);
      expect(await Promise.race([arrival, moving])).toBe(true);
      await victim.killBroker();
      channel.nackAll();
      const paused = await moving;
      expect.soft(paused).toMatchObject({ code: 75 });
      expect.soft((await channel.checkQueue('source')).messageCount).toBeGreaterThanOrEqual(10);
      expect(await operator.run('move-messages', 'abort', '--yes')).toMatchObject({ code: 76 });
    });
  });

  test('delete_queue counts a missing replica as a loss', async () => {
    const typed = async (words: string) =>
      (await scene().onTerminal('follower', `delete_queue ${words}`).ended).stdout.replace(/\s+/g, ' ');
    const missing = `in virtual host "/": its copy on ${scene().host('outsider').node} is out of reach`;
    expect(await typed('named --allow-message-loss --yes')).toMatch(
      new RegExp(`"named" ${missing}.*successfully deleted`),
    );
    const preview = await typed('--pattern ^(matched|log)$ --dry-run');
    for (const name of ['matched', 'log']) expect(preview).toContain(`"${name}" ${missing}`);
    expect(await typed('alone --api-only --yes')).toContain('successfully deleted');
    expect(await scene().run('follower', 'delete_queue matched --api-only')).toMatch(/--allow-message-loss.*exit 69$/s);
  });
}

/** Returns an operator who asks the third node first. `act` runs when a move has counted its first batch. */
async function beforeFirstBatch(scene: Scene, act: () => Promise<void>): Promise<Operator> {
  const { address } = scene.host('outsider');
  let acted: Promise<void> | undefined;
  const proxy = createServer(async (incoming, outgoing) => {
    const { method, url: path = '', headers } = incoming;
    if (method === 'PUT' && path.includes('/exchanges/')) acted ??= act();
    await acted;
    const onward = request({ host: address, port: 15672, method, path, headers, agent: false }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    incoming.pipe(onward.on('error', () => proxy.close().closeAllConnections()));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const operator = new Operator(
    readFileSync(scene.operator.configFile, 'utf8')
      .replace(/^nodes = .*/m, `nodes = ${JSON.stringify(scene.lab.hosts.map(({ node }) => node).toReversed())}`)
      .replace(`${address}:15672`, `127.0.0.1:${(proxy.address() as AddressInfo).port}`),
  );
  onTestFinished(() => {
    proxy.close();
    operator.leave();
  });
  return operator;
}
