import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { newestSuite } from '../../lab/repacked.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { enablePlugins } from '../migration/scene.ts';
import { Broker } from '../move-vhost/broker.ts';
import { runningMembers } from '../states.ts';
import { operatorOf } from './operator-of.ts';

const quorum = { 'x-queue-type': 'quorum' };
const patiently = { timeout: 240_000, interval: 500 };

async function open(name: string, lab: Lab, vhost: string): Promise<Broker> {
  const broker = new Broker(name, lab, lab.hosts[0] as LabHost, vhost);
  await broker.create();
  onTestFinished(() => broker.remove());
  return broker;
}

const awaitCounts = (broker: Broker, counts: object) =>
  expect.poll(() => broker.ask('GET', 'queues/V/jobs'), patiently).toMatchObject(counts);

/** The queue `jobs` gets two ready messages, and three that are delayed. */
async function delay(broker: Broker, seconds: number): Promise<void> {
  await broker.fill('jobs', 2, quorum);
  const time = { '!': 'long', value: Date.now() + 1000 * seconds };
  await broker.fill('jobs', 3, quorum, { headers: { 'x-opt-delivery-time': time } });
  await awaitCounts(broker, { messages: 5, messages_delayed: 3 });
}

withOwnLab({ suite: newestSuite, hosts: 3, prefix: 'nrc' }, 'delayed messages of quorum queues', (lab) => {
  beforeAll(async () => {
    if ((await runningMembers(lab().hosts[0] as LabHost)).length < 3) await lab().formCluster();
    await enablePlugins(lab());
  });

  test('every command names them, and none loses them', { timeout: 600_000 }, async () => {
    const blue = await open('blue', lab(), 'named');
    await blue.fill('other', 0, quorum);
    await delay(blue, 3600);
    const { type, operator } = operatorOf(blue.configEntry());
    const named = (line: string, code = 0) => type(`-C blue ${line} -p named`, code);
    expect(await named('describe-queue jobs')).toContain('2 ready, 0 unacknowledged, 3 delayed');
    const changed = await named('change-queue jobs --queue-type classic --yes', 69);
    expect(changed).toContain('jobs (3 delayed messages, due within');
    expect(changed).not.toContain('dead letters wait');
    await named('delete_queue jobs --if-empty', 64);
    expect(await named('dump-messages jobs', 69)).toContain('3 delayed messages');
    expect(await named('move-messages jobs --to other --limit 1 --yes')).toContain('jobs keeps 3 messages');
    const dump = `dump-messages jobs --remove --file ${join(operator.home, 'dump')}`;
    expect(await named(dump, 69)).toMatch(/3 delayed messages.*\n.*has 1 ready message/);
    await awaitCounts(blue, { messages: 3, messages_delayed: 3 });
  });

  test('a migration into another virtual host does not finish without them', { timeout: 600_000 }, async () => {
    const blue = await open('blue', lab(), 'old');
    onTestFinished(async () => void (await blue.ask('DELETE', 'vhosts/new')));
    await blue.fill('classic', 1);
    await blue.fill('jobs', 0, quorum);
    const { type } = operatorOf(blue.configEntry());
    await type('-C blue migrate-queues run -p old --into new --skip-federation --yes');
    await delay(blue, 70);
    expect(await type('-C blue migrate-queues finish -p old --yes', 69)).toContain('3 delayed messages');
    await awaitCounts(blue, { messages_ready: 5 });
    expect(await type('-C blue migrate-queues finish -p old --yes')).toContain('moved 6 messages');
  });

  test('change-queue waits for delayed retries that are due soon', { timeout: 600_000 }, async () => {
    const blue = await open('blue', lab(), 'retries');
    await blue.fill('jobs', 3, { ...quorum, 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 30_000 });
    await blue.use(async (channel) => {
      await channel.get('jobs');
      channel.nackAll(true);
      await channel.checkQueue('jobs');
    });
    await awaitCounts(blue, { messages_delayed: 1 });
    const line = '-C blue change-queue jobs -p retries --set x-max-length=100 --yes';
    expect(await operatorOf(blue.configEntry()).type(line)).toContain('waits until delayed messages are due');
    expect((await blue.numbers('jobs')).toSorted()).toEqual([0, 1, 2]);
  });

  withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'nrd' }, 'with a second cluster', (other) => {
    async function both(vhost: string, seconds: number) {
      const [blue, green] = [await open('blue', lab(), vhost), await open('green', other(), vhost)];
      await green.remove();
      await delay(blue, seconds);
      const { type } = operatorOf(blue.configEntry() + green.configEntry());
      const move = (more: string, code = 0) => type(`-C blue move-vhost -p ${vhost} --to green ${more}`, code);
      return { blue, green, move };
    }

    test('move-vhost blocks, or leaves them and fetches them later', { timeout: 600_000 }, async () => {
      const { blue, green, move } = await both('later', 180);
      expect(await move('--yes', 69)).toContain('jobs (3 delayed messages');
      expect(await blue.serves()).toBe(true);
      expect(await move('--yes --allow-withheld-messages')).toContain('still on blue: jobs (3 delayed messages');
      expect(await green.numbers('jobs')).toEqual([0, 1]);
      await awaitCounts(blue, { messages_ready: 3 });
      await move('--yes');
      expect(await green.numbers('jobs')).toEqual([0, 1, 2]);
    });

    test('move-vhost moves those that are due soon', { timeout: 600_000 }, async () => {
      const { green, move } = await both('soon', 30);
      await move('--yes');
      expect(await green.numbers('jobs')).toEqual([0, 1, 0, 1, 2]);
    });
  });
});
