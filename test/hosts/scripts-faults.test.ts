import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { beforeAll, expect, test } from 'vitest';
import { run, World } from '../cli/world.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { closedPort } from './balancer.ts';
import { Operator } from './operator.ts';

withLab('trixie', 'waits and --prune-bindings on three nodes', (lab) => {
  let [first, second, third] = [] as unknown as [LabHost, LabHost, LabHost];
  let operator: Operator;
  const envOf = ({ address }: LabHost) => ({
    RABBITCTL_URL: `http://${address}:15672`,
    RABBITCTL_USERNAME: lab().username,
    RABBITCTL_PASSWORD: lab().password,
  });
  const http = (host: LabHost, line: string) => run(['--api-only', ...line.split(' ')], { env: envOf(host) });
  const ssh = (host: LabHost, line: string) =>
    run(['--config', operator.configFile, '-n', host.node, ...line.split(' ')]);
  const ends = async (ask: typeof http, host: LabHost, line: string, code = 0, text: string | RegExp = '') => {
    const ran = await ask(host, line);
    expect.soft(ran.code, `${ask.name} ${host.name} ${line}: ${ran.stderr}`).toBe(code);
    expect.soft(ran.stdout + ran.stderr, `${ask.name} ${host.name} ${line}`).toMatch(text);
    return ran;
  };
  const everywhere = (ask: typeof http, line: string, code?: number, text?: string | RegExp) =>
    Promise.all([first, second, third].map((host) => ends(ask, host, line, code, text)));
  const open = async ({ address: hostname }: LabHost) => {
    const connection = await connect({ hostname, username: lab().username, password: lab().password });
    return { channel: await connection.createConfirmChannel(), close: () => connection.close() };
  };
  const fileOf = (queues: readonly string[], bindings: readonly object[]) => {
    const file = join(operator.home, `${queues.join()}.json`);
    const definitions = {
      queues: queues.map((name) => ({ name, durable: true, auto_delete: false, arguments: {} })),
      bindings: bindings.map((one) => ({ source: 'amq.topic', destination_type: 'queue', arguments: {}, ...one })),
    };
    writeFileSync(file, JSON.stringify({ original_vhost_name: '/', ...definitions }));
    return file;
  };

  beforeAll(async () => {
    await lab().formCluster();
    [first, second, third] = lab().hosts as [LabHost, LabHost, LabHost];
    operator = new Operator(lab(), { hosts: lab().hosts });
    // The third node leads, one other follows, and one has no replica.
    const { channel, close } = await open(third);
    const quorum = { 'x-queue-type': 'quorum' };
    for (const [name, args] of Object.entries({
      'w-classic': {},
      'w-quorum': { ...quorum, 'x-quorum-initial-group-size': 2, 'x-single-active-consumer': true },
      'w-stream': { 'x-queue-type': 'stream', 'x-initial-cluster-size': 2 },
      'lone-quorum': { ...quorum, 'x-quorum-initial-group-size': 1 },
      'lone-stream': { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 },
      spread: quorum,
    }))
      await channel.assertQueue(name, { arguments: args });
    await close();
    return async () => {
      operator.leave();
      await lab().reset();
    };
  });

  test('every node counts unacknowledged messages and consumers', async () => {
    await everywhere(ssh, 'await-queue --pattern ^w- --empty --consumers 0 -t 60');
    const { channel, close } = await open(third);
    await channel.prefetch(5);
    for (const name of ['w-classic', 'w-quorum', 'w-stream']) {
      for (const _ of [1, 2]) await channel.consume(name, () => {});
      channel.sendToQueue(name, Buffer.from('x'));
    }
    await channel.waitForConfirms();
    await Promise.all([
      everywhere(http, 'await-queue w-quorum --empty -t 20', 75, 'has 1 message'),
      everywhere(http, 'await-queue w-classic --empty -t 20', 75, 'has 1 message'),
      everywhere(http, 'await-queue w-stream --empty -t 20', 69, 'no current count'),
      everywhere(http, 'await-queue --pattern ^w- --consumers 0 -t 20', 75, /Error(.*has 2 consumers){3}/s),
      everywhere(http, 'await-queue --pattern ^w- --consumers 2 -t 60'),
    ]);
    await everywhere(ssh, 'await-queue --pattern ^w- --empty -t 20', 75, /Error(.*has 1 message){3}/s);
    await everywhere(ssh, 'await-queue --pattern ^w- --consumers 2 -t 60');
    channel.ackAll();
    await channel.close();
    await close();
    await everywhere(http, 'await-queue --pattern ^w-[cq] --empty --consumers 0 -t 60');
  });

  test('pruning removes any stale binding, unless more would go with it', async () => {
    const { channel, close } = await open(first);
    await channel.assertQueue('odd');
    for (const key of ['', '~', 'a/b %2F+ü#', 'kept']) await channel.bindQueue('odd', 'amq.topic', key);
    await channel.bindQueue('odd', 'amq.topic', 'kept', { void: null, number: 1.5, list: ['a'] });
    await channel.bindQueue('spread', 'amq.topic', 'foreign');
    for (const name of ['brief', 'odd.rabbitctl']) {
      await channel.assertExchange(name, 'fanout', { autoDelete: true });
      for (const key of ['a', 'b']) await channel.bindQueue('odd', name, key);
    }
    await close();
    const line = `import_definitions ${fileOf(['odd'], [{ destination: 'odd', routing_key: 'kept' }])} --prune-bindings`;
    await ends(http, first, `${line} --dry-run`, 69, '4 to remove');
    await ends(http, first, `${line} --yes`, 69, /2 stale bindings.*delete_exchange brief.*Removed: 4/s);
    await ends(http, first, 'delete_exchange brief');
    await ends(http, first, `${line} --yes`, 0, 'removed 0');
    const { stdout } = await http(first, 'list_bindings source_name routing_key -s');
    expect(stdout.match(/^\S.*/gm)?.sort()).toEqual([
      'amq.topic\tforeign',
      'amq.topic\tkept',
      'odd.rabbitctl\ta',
      'odd.rabbitctl\tb',
    ]);
    const exports = await everywhere(http, 'export_definitions - --sorted');
    expect(new Set(exports.map((ran) => ran.stdout)).size).toBe(1);
  });

  test('a node fails and returns', async () => {
    const before = await open(first);
    for (const name of ['odd', 'w-classic']) await before.channel.bindQueue(name, 'amq.topic', 'old');
    before.channel.sendToQueue('spread', Buffer.from('x'));
    await before.channel.waitForConfirms();
    await before.close();
    const prune = (destination: string) =>
      `import_definitions ${fileOf([destination], [{ destination, routing_key: 'new' }])} --prune-bindings --yes`;
    const election = [http, ssh].map((ask) =>
      ends(ask, second, 'await-queue spread --empty -t 30', 75, 'has 1 message'),
    );
    await third.killBroker();
    const down = (count: number) => new RegExp(`Error(.*(is down|lost the majority|does not report)){${count}}`, 's');
    await Promise.all([
      ...election,
      ...[first, second].flatMap((host) => [
        ends(http, host, 'await-queue --pattern classic|quorum --empty -t 30', 75, down(3)),
        ends(http, host, 'await-queue --pattern ^(w|lone)- --consumers 0 -t 30', 75, down(5)),
      ]),
      ends(ssh, first, 'await-queue --pattern ^(w|lone)- --empty -t 30', 75, down(5)),
    ]);
    await ends(http, first, prune('w-classic'), 69, 'is down');
    await ends(http, second, prune('odd'), 0, '(key old)');
    await ends(ssh, third, 'await_startup', 69);

    const noSsh = { RABBITCTL_SSH: `ops@127.0.0.1:${await closedPort()}` };
    const worlds = [noSsh, { RABBITCTL_API_ONLY: 'true' }].map(
      (env) => new World({ env: { ...envOf(third), ...env } }),
    );
    const started = worlds.map((world) => world.run(['await_startup', '--json']));
    const drained = ends(http, third, 'await-queue --pattern classic|quorum --empty -t 150');
    await until('both wait', async () => worlds.every(({ stderr }) => stderr.includes('waiting')));
    await third.startBroker();
    for (const ran of await Promise.all(started))
      expect.soft(ran).toMatchObject({ code: 0, stdout: expect.stringContaining(third.node) });
    await drained;
    await ends(http, first, prune('w-classic'), 0, '(key old)');
    for (const host of lab().hosts) {
      const { channel, close } = await open(host);
      for (const key of ['old', 'new']) channel.publish('amq.topic', key, Buffer.from('x'));
      await channel.waitForConfirms();
      for (const name of ['odd', 'w-classic']) {
        expect(await channel.get(name, { noAck: true })).toMatchObject({
          fields: { routingKey: 'new', messageCount: 0 },
        });
      }
      await close();
    }
  });
});
