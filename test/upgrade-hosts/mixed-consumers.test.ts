import { type Channel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { toolSays } from '../hosts/states.ts';
import { typeLine } from '../hosts/typed-lines.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { startApplication } from '../traffic/application.ts';
import { expectDone, runWithFault } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'mixed' }, 'clients of 4.2.5 while 3.13.7 answers', (lab) => {
  let [answering, home, upgraded] = [] as unknown as [LabHost, LabHost, LabHost];
  let operator: UpgradeOperator;
  const target = ({ address }: LabHost) => ({ hostname: address, username: lab().username, password: lab().password });
  const list = (path: string) => asAdministrator(lab(), answering)('GET', path) as Promise<{ name: string }[]>;
  const awaitConsumer = (queue: string) =>
    until(`a consumer of ${queue}`, async () => JSON.stringify(await list('consumers')).includes(queue));

  beforeAll(async () => {
    [answering, home, upgraded] = lab().hosts as [LabHost, LabHost, LabHost];
    operator = new UpgradeOperator(lab());
    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    const options = ['--to', '4.2.5', '--nodes', upgraded.node];
    await operator.awaitUnblocked('rolling-upgrade', 'plan', ...options);
    expectDone(await operator.run('rolling-upgrade', ...options, '--yes'));
  });
  afterAll(() => operator?.leave());

  test.each(['close_connection NAME', 'close_all_connections', 'close_all_user_connections ops'])(
    '%s',
    async (line) => {
      (await connect(target(upgraded))).on('error', () => {});
      const name = await until('the connection', async () => (await list('connections'))[0]?.name);
      await typeLine(lab(), `rabbitctl -n ${answering.node} ${line.replace('NAME', `'${name}'`)} bye --yes`);
      await expect.poll(() => list('connections'), { timeout: 120_000, interval: 500 }).toEqual([]);
    },
  );

  test('the --url of the upgraded node closes connections of both versions, as an error advises', async () => {
    for (const host of [home, upgraded]) (await connect(target(host))).on('error', () => {});
    await until('both connections', async () => (await list('connections')).length === 2);
    await typeLine(lab(), `rabbitctl --url http://${upgraded.address}:15672 close_all_connections bye --yes`);
    await expect.poll(() => list('connections'), { timeout: 120_000, interval: 500 }).toEqual([]);
  });

  /** Consumes from a non-durable queue on `home`, and ignores a cancel. */
  async function startConsumer(queue: string) {
    const declaring = await connect(target(home));
    await (await declaring.createChannel()).assertQueue(queue, { durable: false });
    await declaring.close();
    let channel: Channel;
    let hasMessage = false;
    const subscribe = async (on = channel) => {
      channel = on;
      await channel.assertQueue(queue, { durable: false });
      await channel.consume(queue, (message) => {
        hasMessage ||= message !== null;
      });
    };
    startApplication(target(upgraded), subscribe);
    await awaitConsumer(queue);
    const awaitDelivery = () => until('a delivery', () => channel.sendToQueue(queue, Buffer.from('x')) && hasMessage);
    return { subscribe, awaitDelivery };
  }

  test('a restart revives a cancelled consumer, and one whose new queue was deleted without a cancel', async () => {
    const [cancelled, orphaned] = await Promise.all([startConsumer('pricing'), startConsumer('quotes')]);
    // Real nodes do this to a queue that is declared within a few milliseconds after the stop.
    const orphan = async () => {
      await orphaned.subscribe();
      await toolSays(upgraded, 'eval', 'mnesia:dirty_delete(rabbit_queue, {resource, <<"/">>, queue, <<"quotes">>}).');
      await awaitConsumer('quotes');
    };
    await operator.awaitUnblocked('restart-node', 'plan', home.node);
    const restart = ['restart-node', home.node, '--yes'];
    expectDone(await runWithFault(operator, restart, { event: 'state', state: 'prove-down' }, orphan));
    for (const consumer of [cancelled, orphaned]) await consumer.awaitDelivery();
  });
});
