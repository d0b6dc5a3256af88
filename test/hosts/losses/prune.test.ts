import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { membersAt } from '../../lab/management.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { parseValid } from '../../output/schemas.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Broker } from '../move-vhost/broker.ts';
import { Operator } from '../operator.ts';
import { runningMembers } from '../states.ts';

type Row = Record<string, unknown>;
const classic = { 'x-queue-type': 'classic' };
const quorum = { 'x-queue-type': 'quorum' };
const stream = { 'x-queue-type': 'stream' };
const rights = { configure: '^$', write: '^$', read: '^$' };

withLab('trixie', 'one file describes one team', (lab) => {
  const host = (number = 1) => lab().hosts[number - 1] as LabHost;
  beforeAll(async () => {
    if ((await runningMembers(host())).length < 3) await lab().formCluster();
  }, 600_000);

  /** A team with an exported file, beside an application of another virtual host that has the same names. */
  async function open(name: string) {
    const [team, other] = [name, `${name}-other`].map((vhost) => new Broker('lab', lab(), host(), vhost)) as [
      Broker,
      Broker,
    ];
    const operator = new Operator(lab(), { hosts: lab().hosts });
    onTestFinished(async () => {
      operator.leave();
      await Promise.all([team.remove(), other.remove()]);
    });
    for (const broker of [team, other]) await broker.create();
    await team.fill('orders', 5, classic);
    await other.fill('old', 0, classic);
    await other.fill('busy', 3, quorum);
    const file = join(operator.home, 'team.json');
    const type = async (line: string, code = 0) => {
      const ran = await operator.run(...line.replace('FILE', file).replace(/\bV\b/, name).split(' '));
      expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
      return ran;
    };
    const names = async (kind: string) =>
      (await team.ask<Row[]>('GET', `${kind}/V?disable_stats=true`))
        .map((one) => String(one.name))
        .filter((one) => !/^(amq\.|$)/.test(one))
        .toSorted();
    const outside = async () => (await type(`export_definitions - -p ${other.vhost} --sorted`)).stdout;
    const before = await outside();
    await type('export_definitions FILE -p V --sorted');
    return {
      team,
      other,
      file,
      type,
      names,
      prune: (options: string, code = 0) => type(`import_definitions FILE -p V --prune ${options}`.trim(), code),
      edit: (change: (document: Record<string, Row[]>) => object) =>
        writeFileSync(file, JSON.stringify(change(JSON.parse(readFileSync(file, 'utf8'))))),
      policy: (policy: string, pattern: string, definition: object, priority = 0) =>
        team.ask('PUT', `policies/V/${policy}`, { pattern, definition, priority, 'apply-to': 'queues' }),
      expectOthersUntouched: async () => {
        expect(await outside()).toBe(before);
        expect(await other.numbers('busy')).toEqual([0, 1, 2]);
      },
    };
  }

  test('the export brings a deleted virtual host back, and pruning by it changes nothing', async () => {
    const { team, file, type, prune } = await open('team-back');
    await team.ask('PUT', 'vhosts/V', { description: 'search', tags: 'a,b', default_queue_type: 'quorum' });
    await team.ask('PUT', 'vhost-limits/V/max-queues', { value: 50 });
    await team.ask('PUT', 'topic-permissions/V/V', { exchange: 'amq.topic', write: '^a', read: '^b' });
    await type('export_definitions FILE -p V --sorted');
    const exported = readFileSync(file, 'utf8');
    expect(exported).not.toMatch(/password|"users"|team-back-other/);
    const expectSame = async () => expect((await type('export_definitions - -p V --sorted')).stdout).toBe(exported);
    expect((await prune('--yes')).stdout).toContain('removed 0 objects');
    await expectSame();
    await team.ask('DELETE', 'vhosts/V');
    expect((await prune('--dry-run')).stdout).toMatch(/\+ virtual host team-back\n.*\+ permission team-back /s);
    await type('import_definitions FILE');
    await expectSame();
    expect(await team.serves()).toBe(true);
    await team.ask('PUT', 'vhosts/V', { description: 'changed', tags: 'c', default_queue_type: 'classic' });
    await type('diff-definitions FILE', 1);
    await prune('--yes');
    await type('diff-definitions FILE');
  });

  test('what the file lacks is shown and removed, but not after a failed import', async () => {
    const { team, other, file, type, names, prune, edit, policy, expectOthersUntouched } = await open('team-stale');
    for (const [queue, args] of Object.entries({ old: classic, raft: quorum, log: stream }))
      await team.fill(queue, 0, args);
    await team.use(async (channel) => {
      await channel.assertExchange('gone', 'fanout');
      await channel.bindQueue('orders', 'gone', '');
      await channel.bindQueue('raft', 'gone', '');
      await channel.bindExchange('gone', 'amq.topic', '#');
    });
    await policy('dead', '^old$', { 'dead-letter-exchange': 'gone' });
    // If `wide` went first, `narrow` would cut the backlog.
    await policy('wide', '^orders$', { 'max-length': 99 }, 2);
    await policy('narrow', '^orders$', { 'max-length': 1 }, 1);
    await team.ask('PUT', `permissions/V/${other.vhost}`, rights);
    await team.ask('PUT', `topic-permissions/V/${other.vhost}`, { exchange: 'amq.topic', write: '', read: '' });
    const { connection, channel } = await team.connect();
    onTestFinished(() => connection.close());
    await channel.assertQueue('mine', { exclusive: true, durable: false });
    await channel.bindQueue('mine', 'amq.fanout', '');

    await prune('', 64);
    expect(parseValid((await prune('--dry-run -o json')).stdout, 'import_definitions').pruned).toHaveLength(15);
    const good = readFileSync(file);
    edit((all) => ({ ...all, permissions: [...(all.permissions ?? []), { user: 'team-nobody', ...rights }] }));
    expect((await prune('--yes', 69)).stderr).toContain('add_user team-nobody');
    writeFileSync(file, '{"queues":[{"name":"orders","durable":true,"arguments":{"x-max-length":1}}]}');
    await prune('--yes', 69);
    writeFileSync(file, '{"permissions":[{"user":"team-stale","configure":".*","write":".*","read":".*"}]}');
    expect((await prune('--yes', 69)).stderr).toContain('the user that rabbitctl logs in as');
    expect(await names('queues')).toEqual(['log', 'mine', 'old', 'orders', 'raft']);

    writeFileSync(file, good);
    expect((await prune('--yes')).stderr).toContain('- queue raft');
    await type('diff-definitions FILE');
    expect((await type('export_definitions -')).stdout).not.toContain('"mine"');
    expect([await names('queues'), await names('exchanges'), await names('policies')]).toEqual([
      ['mine', 'orders'],
      [],
      [],
    ]);
    expect(await team.ask('GET', 'queues/V/mine/bindings')).toHaveLength(2);
    expect(await team.numbers('orders')).toHaveLength(5);
    await expectOthersUntouched();
  });

  test.for(['', '--api-only'])('a queue in use is spared with all that it needs %s', async (way) => {
    const { team, other, type, names, prune, policy, expectOthersUntouched } = await open('team-used');
    await other.ask('PUT', 'users/V', { password: 'secret', tags: 'monitoring' });
    await team.ask('PUT', `permissions/V/${other.vhost}`, rights);
    await team.fill('old', 0, classic);
    await team.fill('raft', 0, quorum);
    await team.fill('retry', 0, { ...classic, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'parked' });
    await team.fill('parked', 0, classic);
    await policy('dead', '^held$', { 'dead-letter-exchange': 'dlx' });
    const { connection, channel } = await team.connect();
    onTestFinished(() => connection.close());
    for (const exchange of ['front', 'inner', 'dlx', 'gone']) await channel.assertExchange(exchange, 'fanout');
    await channel.assertQueue('passing', { autoDelete: true, arguments: classic });
    await channel.bindQueue('retry', 'dlx', '');
    await channel.bindExchange('inner', 'front', '');
    // The statistics have seen none of this when the command starts.
    await team.fill('log', 1, stream);
    for (const [suffix, args] of Object.entries({ '': classic, '-raft': quorum })) {
      await team.fill(`held${suffix}`, 1, args);
      await channel.get(`held${suffix}`);
      await team.fill(`heard${suffix}`, 0, args);
      await channel.consume(`heard${suffix}`, () => {});
    }
    await channel.bindQueue('held', 'inner', '');

    const report = parseValid((await prune(`--yes -o json ${way}`, 69)).stdout, 'import_definitions');
    const removed = report.pruned.filter(({ kind }: Row) => kind !== 'bindings').map(({ name }: Row) => name);
    expect(removed.toSorted()).toEqual(['gone', 'old', ...(way ? [] : ['raft'])]);
    expect(report.spared).toContainEqual(expect.objectContaining({ kind: 'permissions', name: other.vhost }));
    expect(await names('queues')).toEqual(
      expect.arrayContaining(['heard', 'heard-raft', 'held-raft', 'log', 'passing']),
    );
    channel.publish('front', '', Buffer.from('1'));
    await channel.waitForConfirms();
    for (const queue of ['held', 'retry']) {
      const message = await until(`a message in ${queue}`, () => channel.get(queue));
      if (message) channel.reject(message, false);
    }
    await until('the dead letter', async () => (await channel.checkQueue('parked')).messageCount === 1);
    await type('diff-definitions FILE', 1);
    await expectOthersUntouched();
  });

  test('the removal of a policy that protects a queue stops the import', async () => {
    const { team, type, names, prune, edit, policy } = await open('team-guard');
    await policy('wide', '^orders$', { 'max-length': 99 }, 2);
    await policy('narrow', '^orders$', { 'max-length': 1 }, 1);
    await type('export_definitions FILE -p V');
    await team.fill('old', 0, classic);
    edit((all) => ({ ...all, policies: all.policies?.filter(({ name }) => name !== 'wide') }));
    expect((await prune('--yes', 69)).stderr).toMatch(/4 of 5 messages.*--allow-message-loss/s);
    expect(await names('queues')).toEqual(['old', 'orders']);
    await prune('--yes --allow-message-loss');
    expect(await team.numbers('orders')).toEqual([4]);
  });

  test('nothing is pruned while a node is down', async () => {
    const { team, names, prune, expectOthersUntouched } = await open('team-down');
    await asAdministrator(lab(), host(3))('PUT', 'queues/team-down/far', { durable: true, arguments: classic });
    await team.fill('far', 2, classic);
    await team.fill('raft', 0, quorum);
    await host(3).killBroker();
    try {
      await until('the loss of the node', async () => (await membersAt(host().address)).some((one) => !one.running));
      const { stderr } = await prune('--yes', 69);
      expect(stderr).toContain(`nothing can be pruned while ${host(3).node} is down`);
    } finally {
      await host(3).startBroker();
    }
    await until('the queue to return', () => team.use((channel) => channel.checkQueue('far')).catch(() => false));
    expect(await names('queues')).toEqual(['far', 'orders', 'raft']);
    await until('the empty queue to go', async () => (await prune('--yes', 69)).stdout.includes('removed 2'));
    expect(await team.numbers('far')).toEqual([0, 1]);
    await expectOthersUntouched();
  });
});
