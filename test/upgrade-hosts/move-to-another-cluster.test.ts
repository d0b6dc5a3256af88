import { readFileSync } from 'node:fs';
import { type ConsumeMessage, connect } from 'amqplib';
import { expect, test } from 'vitest';
import { quoteWords } from '../../src/text/quote.js';
import { asAdministrator } from '../hosts/as-administrator.js';
import { localEnvironment, Operator } from '../hosts/operator.js';
import { outputOf } from '../hosts/states.js';
import { tryRun } from '../lab/child-process.js';
import { installMissing } from '../lab/debian-packages.js';
import type { Lab } from '../lab/lab.js';
import type { LabHost } from '../lab/lab-host.js';
import { rabbitVersionAt } from '../lab/management.js';
import { forkyVersion, packagesOf, presentPackages } from '../lab/packages.js';
import { reportToStderr } from '../lab/report.js';
import { publish } from '../lab/repository.js';
import { until } from '../lab/until.js';
import { withOwnLab } from '../lab/with-own-lab.js';
import { programArgv } from '../program.js';

const page = readFileSync(new URL('../../docs/move-to-another-cluster.md', import.meta.url), 'utf8');
const blocks = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, commands = '']) => commands);

const moved = [
  { name: 'orders', count: 3000, arguments: {} },
  { name: 'payments', count: 500, arguments: { 'x-queue-type': 'quorum' } },
  { name: 'retry', count: 40, arguments: { 'x-message-ttl': 3_600_000, 'x-dead-letter-exchange': 'events' } },
  { name: '-odd name/ü $x', count: 7, arguments: {} },
  { name: 'idle', count: 0, arguments: {} },
];
const stream = { name: 'log', count: 5, arguments: { 'x-queue-type': 'stream' } };

withOwnLab({ suite: '3.13', hosts: 2, prefix: 'hom' }, 'docs/move-to-another-cluster.md', (lab) => {
  test('moves every message from 3.13.7 to 4.3', { timeout: 1_200_000 }, async ({ onTestFinished }) => {
    const [blue, green] = lab().hosts as [LabHost, LabHost];
    await installMissing(['jq'], reportToStderr);
    await installNewest(lab(), green);
    expect([await rabbitVersionAt(blue.address), await rabbitVersionAt(green.address)]).toEqual([
      '3.13.7',
      await forkyVersion(),
    ]);
    await fill(lab(), blue);
    const clusters = Object.entries({ blue, green }).map(
      ([name, { node, address }]) =>
        `[clusters.${name}]\nnodes = ["${node}"]\napi_only = true\napi = { url = "http://${address}:15672", username = "ops", password_file = "${lab().passwordFile}" }\n`,
    );
    const operator = new Operator(clusters.join(''));
    onTestFinished(() => operator.leave());
    const type = async (commands = '') => {
      // The page's loops hide the exit code.
      const script = `exec 2>&1; cd; rabbitctl() { ${quoteWords(programArgv([]))} "$@" || exit; }\n${commands}`;
      const env = { ...localEnvironment(operator.home), RABBITCTL_CONFIG: operator.configFile };
      const { code, stdout } = await tryRun(['bash', '--norc', '-eo', 'pipefail', '-c', script], {
        env,
        deadline: 300,
      });
      expect(code, `${commands}\n${stdout}`).toBe(0);
      return stdout;
    };

    const [copy, probe, close, takeOut, putIn, count, open, ...untested] = blocks;
    expect(untested).toEqual([]);
    for (const commands of [copy, probe]) await type(commands);
    await asAdministrator(lab(), blue)('PUT', 'queues/shop/late', { durable: true });
    for (const commands of [close, takeOut, takeOut, putIn]) await type(commands);
    await expect(connectApplication(blue)).rejects.toThrow();
    await until(
      'the counts to agree',
      async () => {
        const [files = '', onGreen = '', onBlue = '', before = ''] = (await type(count)).split('Listing queues');
        return moved.every(
          ({ name, count }) =>
            (count === 0 || files.includes(` ${count} ${name}\n`)) &&
            [before, onGreen].every((list) => list.includes(`\n${name}\t${count}\n`)) &&
            onBlue.includes(`\n${name}\t0\n`),
        );
      },
      { seconds: 60, every: 3000 },
    );
    await type(open);

    const connection = await connectApplication(green);
    onTestFinished(() => connection.close());
    const channel = await connection.createChannel();
    for (const { name, count, arguments: args } of moved) {
      expect(await channel.assertQueue(name, { arguments: args })).toMatchObject({ messageCount: count });
      // One more message proves the binding.
      channel.publish('events', `to.${name}`, Buffer.from(`${count}`), { headers: { number: count } });
      const got: ConsumeMessage[] = [];
      await channel.consume(name, (message) => message && got.push(message), { noAck: true });
      await until(`the messages of ${name}`, () => got.length > count);
      expect(got.map((one) => [String(one.content), one.fields.routingKey, one.properties.headers?.number])).toEqual(
        Array.from({ length: count + 1 }, (_, number) => [`${number}`, `to.${name}`, number]),
      );
    }
    for (const name of [stream.name, 'late']) expect(await channel.checkQueue(name)).toMatchObject({ messageCount: 0 });
    expect(await asAdministrator(lab(), green)('GET', 'queues/shop/orders')).toMatchObject({
      type: 'quorum',
      effective_policy_definition: { 'max-length': 100_000 },
    });
    const check = await operator.run('-C', 'green', 'check-upgrade', '--to', '4.3');
    expect(check).toMatchObject({ code: 0, stderr: '' });
  });
});

const connectApplication = ({ address }: LabHost) =>
  connect({ hostname: address, username: 'shop-app', password: 'secret', vhost: 'shop' });

/** Makes the host a blank node of 4.3. */
async function installNewest(lab: Lab, host: LabHost): Promise<void> {
  await publish(lab, [...(await presentPackages('4.2')), ...(await packagesOf('trixie', 'forky'))]);
  await host.stopBroker();
  const script = `find /var/lib/rabbitmq/mnesia -mindepth 1 -delete
DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold install rabbitmq-server`;
  outputOf(script, await host.run(['sh', '-ec', script], { deadline: 600 }));
  await host.reset();
}

/** Also leaves a consumer connected that holds messages. */
async function fill(lab: Lab, blue: LabHost): Promise<void> {
  for (const host of lab.hosts)
    await asAdministrator(lab, host)('PUT', 'users/ops', { password: lab.password, tags: 'administrator' });
  const ask = asAdministrator(lab, blue);
  await ask('PUT', 'vhosts/shop');
  await ask('PUT', 'users/shop-app', { password: 'secret', tags: '' });
  for (const user of ['ops', 'shop-app'])
    await ask('PUT', `permissions/shop/${user}`, { configure: '.*', write: '.*', read: '.*' });
  await ask('PUT', 'policies/shop/ha', { pattern: '.*', definition: { 'ha-mode': 'all', 'max-length': 100_000 } });
  const connection = await connectApplication(blue);
  const channel = await connection.createConfirmChannel();
  await channel.assertExchange('events', 'direct');
  for (const { name, count, arguments: args } of [...moved, stream]) {
    await channel.assertQueue(name, { arguments: args });
    await channel.bindQueue(name, 'events', `to.${name}`);
    for (let number = 0; number < count; number++)
      channel.publish('events', `to.${name}`, Buffer.from(`${number}`), { persistent: true, headers: { number } });
  }
  await channel.waitForConfirms();
  await channel.prefetch(10);
  await channel.consume('orders', () => {});
}
