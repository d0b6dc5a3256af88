import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { linesOf, MessageScene, upTo, watch } from './message-files/scene.ts';

withLab('trixie', 'load-messages into a queue with a lease', (lab) => {
  let scene: MessageScene;
  beforeAll(async () => {
    scene = await new MessageScene(lab()).open();
  });
  afterAll(() => scene.close());

  test('a classic queue outlives its lease during a load, even one that fails', async ({ onTestFinished }) => {
    await scene.ask('PUT', 'policies/V/lease', { pattern: '^by-policy', definition: { expires: 15_000 } });
    await scene.declare('by-policy', 'classic');
    await scene.declare('by-argument', 'classic', { 'x-expires': 15_000 });
    const loads = ['by-policy', 'by-argument'].map((queue) => {
      const child = scene.operator.start(...scene.words(`load-messages --to ${queue}`));
      onTestFinished(() => void child.kill('SIGKILL'));
      child.stdin?.write(linesOf(upTo(3)));
      return Object.assign(watch(child), { child, queue });
    });
    for (const { queue } of loads) await scene.awaitCount(queue, 3);
    // This queue is used last, and nothing renews its lease.
    await scene.declare('unused', 'classic', { 'x-expires': 15_000 });
    const isGone = async () => !JSON.stringify(await scene.ask('GET', 'queues/V')).includes('"unused"');
    await until('the unused queue to expire', isGone);
    for (const load of loads) {
      load.child.stdin?.end('broken\n');
      expect(await load.code, load.stderr).toBe(65);
      expect(load.stderr).not.toContain('Warning');
      expect(await scene.drain(load.queue)).toEqual(upTo(3));
    }
  });

  test('a quorum queue gets a warning, and its messages stay untouched', async () => {
    await scene.declare('quorum', 'quorum', { 'x-expires': 600_000 });
    expect(await scene.run('load-messages --to quorum', linesOf(upTo(3)))).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/no consumer for 600 s[\s\S]*change-queue .*--queue-type classic/),
    });
    const first = await scene.withChannel((channel) => channel.get('quorum', { noAck: true }));
    expect(first).toMatchObject({ content: Buffer.from('0'), fields: { redelivered: false } });
  });
});
