import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ConfirmChannel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isCaption } from '../../../src/cli/help/help.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { commands } from '../../surface/snapshot.ts';
import { asAdministrator } from '../as-administrator.ts';
import { enablePlugins } from '../migration/scene.ts';
import { Operator } from '../operator.ts';
import { runningMembers, toolSays } from '../states.ts';
import { writers } from './writing-commands.ts';

// Runs the examples of every writing command as a script would, beside queues that no example names.

interface Bystander {
  readonly name: string;
  readonly options: object;
  readonly count: number;
  readonly isPersistent: boolean;
}

const queue = (name: string, args: object, more: object = {}, count = 5): Bystander => ({
  name,
  options: { arguments: args, ...more },
  count,
  isPersistent: !name.startsWith('transient'),
});
const local = { 'x-queue-type': 'classic', 'x-queue-leader-locator': 'client-local' };

/** Each node has these. */
const classics = (node: number) => [
  queue(`persistent-${node}`, local),
  queue(`transient-${node}`, local),
  queue(`non-durable-${node}`, local, { durable: false }),
  queue(`auto-delete-${node}`, local, { autoDelete: true }),
];
/** The last three meet the policies and the exchange of the examples. */
const shared = [
  queue('quorum', { 'x-queue-type': 'quorum' }),
  queue('stream', { 'x-queue-type': 'stream' }),
  queue('events-audit', local),
  queue('tmp-report', local, {}, 10_005),
  queue('full', { ...local, 'x-max-length': 5 }),
];
const vhosts = ['/', 'shop'];

const policy = (name: string, pattern: string, limit: number, priority = 0) => ({
  ...{ name, pattern, priority, 'apply-to': 'queues' },
  definition: { 'max-length': limit },
});
const declared = (name: string, type: string) => ({ name, durable: true, arguments: { 'x-queue-type': type } });

/** The objects that the examples name. */
const named = (vhost: string) => {
  const inVhost = (objects: readonly object[]) => objects.map((object) => ({ vhost, ...object }));
  return {
    queues: inVhost([declared('orders', 'quorum'), declared('orders.dlq', 'classic'), declared('events', 'stream')]),
    exchanges: inVhost(['a', 'b', 'events'].map((name) => ({ name, type: 'topic', durable: true, arguments: {} }))),
    policies: inVhost([policy('limit', '^events-', 10_000), policy('hidden', '^events-', 1, -1)]),
  };
};

/** These examples would cost a bystander its messages, and must say so. */
const refused =
  /clear_policy|set_operator_policy|--exchange events(?!.* --follow)| (stop|stop_app|shutdown)$|(restart|stop)-node rabbit|(rolling-restart|stop-cluster)$|--cold --yes/;

withOwnLab({ suite: '4.2', hosts: 3, prefix: 'lby' }, 'bystanders keep their messages', (lab) => {
  let operator: Operator;
  const host = (number: number) => lab().hosts[Math.min(number, 3) - 1] as LabHost;
  const http = (method: string, path: string, body?: unknown) => asAdministrator(lab(), host(1))(method, path, body);

  async function onChannel<T>(node: number, vhost: string, work: (channel: ConfirmChannel) => Promise<T>) {
    const { username, password } = lab();
    const connection = await connect({ hostname: host(node).address, vhost, username, password });
    try {
      return await work((await connection.on('error', () => {}).createConfirmChannel()).on('error', () => {}));
    } finally {
      await connection.close();
    }
  }

  async function declareNamed() {
    await http('PUT', 'users/alice', { password: 'secret', tags: '' });
    for (const vhost of vhosts) await http('POST', 'definitions', named(vhost));
  }

  beforeAll(async () => {
    if ((await runningMembers(host(1))).length < 3) await lab().formCluster();
    await enablePlugins(lab());
    operator = new Operator(lab(), { hosts: lab().hosts });
    await http('PUT', 'vhosts/shop', {});
    await declareNamed();
    await http('PUT', 'operator-policies/%2F/ceiling', policy('ceiling', '^tmp', 20_000));
    for (const vhost of vhosts)
      for (const node of [1, 2, 3])
        await onChannel(node, vhost, async (channel) => {
          for (const { name, options, count, isPersistent } of [...classics(node), ...(node === 1 ? shared : [])]) {
            await channel.assertQueue(name, options);
            for (let number = 0; number < count; number++)
              channel.sendToQueue(name, Buffer.from('old'), { persistent: isPersistent });
          }
          await channel.bindQueue('full', 'events', '#');
          await channel.waitForConfirms();
        });
    const message = {
      version: 1,
      exchange: '',
      routing_key: 'paid',
      properties: {},
      payload: 'new',
      payload_encoding: 'string',
    };
    const shovel = { 'src-uri': 'amqp://', 'src-queue': 'failed', 'dest-uri': 'amqp://', 'dest-queue': 'orders' };
    const files = {
      ...{ 'backup.json': named('/'), 'dead.ndjson': message, 'shovel.json': shovel, 'key.json': {} },
      ...{ 'message.bin': 'new', 'west.txt': 'secret', 'shop.json': { ...named('shop'), bindings: [] } },
    };
    for (const [name, content] of Object.entries(files))
      writeFileSync(join(operator.home, name), JSON.stringify(content));
    writeFileSync(join(operator.home, '50-limits.conf'), 'channel_max = 100\n');
    mkdirSync(join(operator.home, 'backups'));
  }, 600_000);
  afterAll(() => operator?.leave());

  /** Counts without taking a message. The first message of `full` shows whether a newer one has pushed it out. */
  const stock = (vhost: string, bystanders: readonly Bystander[]) =>
    onChannel(1, vhost, async (channel) => {
      const counts: Record<string, unknown> = {};
      for (const { name } of bystanders.filter(({ name }) => name !== 'stream'))
        counts[name] = (await channel.checkQueue(name)).messageCount;
      const full = await Promise.all([1, 2, 3, 4, 5].map(() => channel.get('full')));
      counts.old = full.filter((message) => message && String(message.content) === 'old').length;
      await channel.prefetch(5);
      await new Promise<void>((resolve) => {
        let read = 0;
        void channel.consume('stream', () => ++read === 5 && resolve(), { arguments: { 'x-stream-offset': 'first' } });
      });
      return counts;
    });

  /** Hosts and remote addresses become those of the lab. */
  const forLab = (line: string): string =>
    line
      .replaceAll(/\bmq(\d)\b/g, (_, digit: string) => host(Number(digit)).name)
      .replaceAll('west.example.com', '127.0.0.1:1')
      .replace(/-C (prod|blue|green)\b/, '-C lab')
      .replace('/backups/', 'backups/')
      .replace(/ \| jq .*/, '');

  const lines = writers
    .flatMap((name) => commands.find((command) => command.name === name)?.definition.examples ?? [])
    // Of `health`, only the probe writes.
    .filter((line) => !isCaption(line) && !/ health(?! --probe)|-- rabbitmq-diagnostics observer/.test(line));

  test.each(lines)('%s', { timeout: 600_000 }, async (line) => {
    if (/ (clear|delete)_(?!vhost)|purge_queue/.test(line)) await declareNamed();
    const start = `cd '${operator.home}'; SECRET=s3cret; jq() { cat "$3"; }; zcat() { cat backup.json; }; exec </dev/null;`;
    const endless = line.includes('--follow') ? 'timeout 5 ' : '';
    const type = (options: string) =>
      operator.shell(`${start} ${forLab(line).replace(/\brabbitctl\b/, `${endless}"$@"${options}`)}`, 500);
    let ran = await type('');
    // --yes changes nothing for a command that has succeeded without it.
    if (ran.code !== 0 && !line.includes('--yes')) ran = await type(' --yes');
    if (/ shrink /.test(line)) await operator.run('grow', host(3).node, 'all');
    if (/set_disk_free_limit/.test(line)) await toolSays(host(1), 'set_disk_free_limit', '50MB');
    if (/suspend_listeners| drain$/.test(line)) return;
    const said = `exit code ${ran.code}\n${ran.stdout}${ran.stderr}`;
    // The last two commands name the virtual host shop and the second node.
    const bystanders = [...(line.includes('join_cluster') ? [1, 3] : [1, 2, 3]).flatMap(classics), ...shared];
    const whole = {
      ...Object.fromEntries(bystanders.map(({ name, count }) => [name, count])),
      stream: undefined,
      old: 5,
    };
    for (const vhost of /delete_vhost|join_cluster/.test(line) ? ['/'] : vhosts)
      await expect
        .poll(() => stock(vhost, bystanders), { message: said, timeout: 60_000, interval: 500 })
        .toEqual(whole);
    if (refused.test(line)) expect([ran.code, said]).toEqual([69, expect.stringContaining('--allow-message-loss')]);
  });
});
