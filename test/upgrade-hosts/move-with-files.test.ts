import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Channel, type ConsumeMessage, connect } from 'amqplib';
import { expect, test } from 'vitest';
import { quoteWords } from '../../src/text/quote.ts';
import { programArgv } from '../helpers/program.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { localEnvironment, Operator } from '../hosts/operator.ts';
import { outputOf } from '../hosts/states.ts';
import { tryRun } from '../lab/child-process.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { forkyVersion, packagesOf, presentPackages } from '../lab/packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

const page = readFileSync(new URL('../../docs/move.md', import.meta.url), 'utf8');
const [, section = ''] = page.split('\n## Move with files\n');
const blocks = [...section.matchAll(/^```sh\n(.*?)^```/gms)].map(([, commands = '']) => commands);

const moved = [
  { name: 'orders', count: 3000, arguments: {} },
  { name: 'payments', count: 500, arguments: { 'x-queue-type': 'quorum' } },
  { name: 'retry', count: 40, arguments: { 'x-message-ttl': 3_600_000, 'x-dead-letter-exchange': 'events' } },
  { name: '-odd name/ü $x', count: 7, arguments: {} },
  { name: 'idle', count: 0, arguments: {} },
];
const stream = { name: 'log', count: 5, arguments: { 'x-queue-type': 'stream' } };
const delayed = { count: 20, ttl: 90_000, margin: 10_000 };

/** As Symfony Messenger does before each delayed message: without a type, and with a lease just above the TTL. */
const declareDelay = (channel: Channel, name = 'delay') =>
  channel.assertQueue(name, {
    messageTtl: delayed.ttl,
    expires: delayed.ttl + delayed.margin,
    deadLetterExchange: '',
    deadLetterRoutingKey: 'due',
  });

withOwnLab({ suite: '3.13', hosts: 1, prefix: 'hom' }, 'the move with files of docs/move.md', (lab) => {
  test('moves every message from 3.13.7 to 4.3', { timeout: 1_200_000 }, async ({ onTestFinished }) => {
    const [host] = lab().hosts as [LabHost];
    await installMissing(['jq'], reportToStderr);
    expect(await rabbitVersionAt(host.address)).toBe('3.13.7');
    await fill(lab(), host);
    const operator = new Operator(
      `default = "mq"\n[clusters.mq]\nnodes = ["${host.node}"]\napi_only = true\napi = { url = "http://${host.address}:15672", username = "${lab().username}", password_file = "${lab().passwordFile}" }\n`,
    );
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

    const [saveDefinitions, saveMessages, load = '', count, start, ...untested] = blocks;
    expect(untested).toEqual([]);
    expect(await type(saveDefinitions)).toContain('lose their replicas');
    for (const commands of [saveMessages, saveMessages]) await type(commands);
    await installNewest(lab(), host);
    expect(await rabbitVersionAt(host.address)).toBe(await forkyVersion());
    // A load that starts late: the rest of the lease is now shorter than the TTL.
    await type(load.split('\n')[0]);
    await sleep(delayed.margin);
    expect(await type(load)).toMatch(/Warning: .*narrow/);
    await until(
      'the counts to agree',
      async () => {
        const [files = '', queues = ''] = (await type(count)).split('Listing queues');
        return [...moved, { name: 'delay', count: delayed.count }].every(
          ({ name, count }) =>
            (count === 0 || files.includes(` ${count} shop\t${name}\n`)) &&
            queues.includes(`\nshop\t${name}\t${count}\n`),
        );
      },
      { seconds: 60, every: 3000 },
    );
    await type(start);

    const connection = await connectApplication(host);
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
    expect(await channel.checkQueue(stream.name)).toMatchObject({ messageCount: 0 });
    await until('the delayed messages', async () => (await channel.checkQueue('due')).messageCount === delayed.count, {
      seconds: 180,
    });
    for (const name of ['delay', 'later-delay']) await declareDelay(channel, name);
    await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'classic' } });
    const queue = (name: string) => asAdministrator(lab(), host)('GET', `queues/shop/${name}`);
    for (const name of ['delay', 'later-delay']) expect(await queue(name)).toMatchObject({ type: 'classic' });
    expect(await queue('orders')).toMatchObject({
      type: 'classic',
      effective_policy_definition: { 'max-length': 100_000 },
    });
    expect(await queue('payments')).toMatchObject({ type: 'quorum' });
    expect(await queue('payments')).not.toMatchObject({ policy: 'ha' });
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

async function fill(lab: Lab, host: LabHost): Promise<void> {
  const ask = asAdministrator(lab, host);
  await ask('PUT', 'vhosts/shop');
  for (const user of ['shop-app', 'narrow']) await ask('PUT', `users/${user}`, { password: 'secret', tags: '' });
  await ask('PUT', 'permissions/shop/narrow', { configure: '', write: '^events$', read: '^orders$' });
  for (const user of [lab.username, 'shop-app'])
    await ask('PUT', `permissions/shop/${user}`, { configure: '.*', write: '.*', read: '.*' });
  await ask('PUT', 'policies/shop/ha', { pattern: '.*', definition: { 'ha-mode': 'all', 'max-length': 100_000 } });
  const connection = await connectApplication(host);
  const channel = await connection.createConfirmChannel();
  await channel.assertExchange('events', 'direct');
  for (const { name, count, arguments: args } of [...moved, stream]) {
    await channel.assertQueue(name, { arguments: args });
    await channel.bindQueue(name, 'events', `to.${name}`);
    for (let number = 0; number < count; number++)
      channel.publish('events', `to.${name}`, Buffer.from(`${number}`), { persistent: true, headers: { number } });
  }
  await channel.assertQueue('due');
  await declareDelay(channel);
  for (let sent = 0; sent < delayed.count; sent++) channel.sendToQueue('delay', Buffer.of(), { persistent: true });
  await channel.waitForConfirms();
  await connection.close();
}
