import { setTimeout as wait } from 'node:timers/promises';
import { type Channel, type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice about messages that get lost', (lab) => {
  const { run, follow, awaitText, expectGone } = adviceFollower(lab, { members: 1 });
  const report = health('--api-only');
  const body = Buffer.from('x');
  let connection: ChannelModel;
  let channel: Channel;
  let timer: NodeJS.Timeout | undefined;
  const open = (name: string) =>
    connect(
      { hostname: lab().hosts[0]?.address ?? '', username: lab().username, password: lab().password },
      { clientProperties: { connection_name: name } },
    );
  /** Replaces the traffic of the test before. */
  const keepPublishing = (exchange: string, key: string) => {
    clearInterval(timer);
    timer = setInterval(() => channel.publish(exchange, key, body), 100);
  };

  beforeAll(async () => {
    await run('set_permissions', lab().username, '.*', '.*', '.*');
    connection = await open('billing');
    channel = await connection.createChannel();
    await channel.assertQueue('kept');
    await channel.assertExchange('dead', 'fanout');
    await channel.bindQueue('kept', 'dead', '');
    await channel.consume('kept', () => {}, { noAck: true });
  });
  afterAll(async () => {
    clearInterval(timer);
    await connection.close();
  });

  test('a binding ends unroutable messages', async () => {
    await channel.assertExchange('events', 'direct');
    keepPublishing('events', 'unbound');
    await awaitText(report, `exchange: events; publisher: "billing" of user ${lab().username}`);
    await follow('list_bindings --filter', report);
    await follow('declare_binding --source --destination --routing-key', report, {
      fill: { QUEUE: 'kept', KEY: 'unbound' },
    });
    await expectGone('a second reach', report);
  });

  test('a consumer ends the growth of a queue', async () => {
    await channel.assertQueue('lonely');
    keepPublishing('', 'lonely');
    expect(await follow('list_connections --group-clients --sort=-publish_rate', report)).toContain('billing');
    await channel.consume('lonely', () => {}, { noAck: true });
    await expectGone('have no consumer: lonely', report);
  });

  test('a dead letter queue keeps what a length limit removes', async () => {
    await channel.assertQueue('capped', { maxLength: 5 });
    keepPublishing('', 'capped');
    await awaitText(report, 'max-length 5');
    await follow('set_policy --apply-to', report, { fill: { EXCHANGE: 'dead' } });
    await expectGone('max-length 5', report);
  });

  test('the policy of a queue gets the dead letter exchange, which then gets its binding', async () => {
    clearInterval(timer);
    await channel.assertQueue('brief');
    await run('set_policy', 'ttl', '^brief$', '{"message-ttl":100}');
    for (let count = 0; count < 10; count++) channel.sendToQueue('brief', body);
    await awaitText(report, 'brief (about 10; message-ttl 100)');
    await follow('update_policy --set', report, { fill: { EXCHANGE: 'late' } });
    await follow(['declare_exchange --type', 'declare_binding --source late --destination'], report, {
      fill: { QUEUE: 'kept' },
    });
    await expectGone('message-ttl 100', report);
  });

  test('the default exchange without a routing key leads expired messages back to their queue, and drops them', async () => {
    await channel.assertQueue('looping', { messageTtl: 150, deadLetterExchange: '' });
    for (let count = 0; count < 10; count++) channel.sendToQueue('looping', body);
    await awaitText(report, 'looping (about 10; message-ttl 150; the default exchange leads back to it)');
    expect(await follow('describe-queue', report)).toContain('looping');
    await channel.deleteQueue('looping');
  });

  test('a policy applies once its unsupported key is gone', async () => {
    await run('set_policy', 'cap', '^lonely$', '{"max-length":9,"delivery-limit":5}');
    await follow('update_policy --unset', report, { confirm: true });
    await expectGone('apply to nothing', report);
  });

  test('the log names a client that reconnects for every message', async () => {
    let isGoing = true;
    const churn = (async () => {
      for (; isGoing; await wait(100)) await (await open('cron')).close();
    })();
    const churning = health('--connection-churn', '1');
    await awaitText(churning, `: "cron" of user ${lab().username} from`).finally(() => {
      isGoing = false;
    });
    await churn;
  });

  test('a shovel and a link that cannot connect are named', async () => {
    const uri = 'amqp://127.0.0.1:1';
    await run(
      '-n',
      lab().hosts[0]?.node ?? '',
      'plugins',
      'enable',
      'rabbitmq_shovel_management',
      'rabbitmq_federation_management',
    );
    const ends = { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': uri, 'dest-queue': 'to' };
    await run('set_parameter', 'shovel', 'west', JSON.stringify(ends));
    await run('set_parameter', 'federation-upstream', 'east', JSON.stringify({ uri }));
    await run('set_policy', 'federate', '^events$', '{"federation-upstream":"east"}');
    await awaitText(report, 'links do not run: exchange events from upstream east');
    await awaitText(health(), "Shovel 'west' failed to connect");
    expect(await follow('shovel_status', report)).toContain('west');
    expect(await follow('federation_status', report)).toContain('east');
    expect(await follow('list_parameters', report)).toContain(uri);
    await follow('log_tail', report);
    await follow('clear_parameter shovel west', report);
    await expectGone('shovels do not run: west', report);
  });
});
