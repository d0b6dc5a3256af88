import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { compareVersions } from '../../src/versions/capabilities.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseValid } from '../output/schemas.ts';
import { runsTier } from '../runner/tiers.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { ensureAlone } from './states.ts';

for (const suite of runsTier('all') ? ['trixie', '3.13', '4.2', 'forky'] : ['trixie'])
  withLab(suite, 'changes to policies, and to objects that match a pattern', describeChanges);

const vhosts = ['bulk-ü/1', 'bulk-2', 'bulk-copy'] as const;
const [shop, other, copy] = vhosts;

function describeChanges(lab: () => Lab): void {
  let operator: Operator;
  let host: LabHost;
  let http: AsAdministrator;
  const at = (kind: string, vhost: string, name = '') =>
    [kind, ...[vhost, name].filter(Boolean).map(encodeURIComponent)].join('/');
  const names = async (path: string) =>
    ((await http('GET', `${path}?disable_stats=true`)) as { name: string }[]).map(({ name }) => name).toSorted();
  const declare = (vhost: string, name: string, type = 'classic') =>
    http('PUT', at('queues', vhost, name), { durable: true, arguments: { 'x-queue-type': type } });
  const publish = (vhost: string, queue: string) =>
    http('POST', `${at('exchanges', vhost, 'amq.default')}/publish`, {
      ...{ routing_key: queue, payload: 'x', payload_encoding: 'string', properties: {} },
    });
  const policy = (vhost: string, name: string, definition: object, kind = 'policies') =>
    http('PUT', at(kind, vhost, name), { pattern: '^orders', 'apply-to': 'queues', priority: 3, definition });
  const json = async (command: string, ...words: string[]) => {
    const { code, stdout, stderr } = await operator.run(command, ...words, '-o', 'json');
    expect([code, stderr]).toEqual([0, expect.not.stringContaining('omits')]);
    return { ...parseValid(stdout, command), stderr };
  };

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    http = asAdministrator(lab(), host);
    operator = new Operator(lab(), { hosts: [host] });
    for (const vhost of vhosts) await http('PUT', at('vhosts', vhost));
    await declare(shop, 'orders');
    await declare(shop, 'orders-raft', 'quorum');
  });
  afterAll(async () => {
    operator?.leave();
    const left = (await names('vhosts')).filter((name) => name.startsWith('bulk-'));
    for (const vhost of left) await http('DELETE', at('vhosts', vhost));
  });

  test('update_policy changes single keys and keeps the rest', async () => {
    await policy(shop, 'limit', { 'max-length': 10, 'message-ttl': 60_000, 'dead-letter-exchange': 'dead' });
    const words = ['limit', '-p', shop, '--set', 'max-length=20', '--set', 'dead-letter-routing-key="1,a=b"'];
    const line = [...words, '--unset', 'message-ttl'];
    const planned = await json('update_policy', ...line, '--dry-run');
    expect(planned.matches).toEqual([
      {
        ...{ vhost: shop, name: 'limit', before: { 'max-length': 10, 'message-ttl': 60_000 } },
        after: { 'max-length': 20, 'dead-letter-routing-key': '1,a=b' },
      },
    ]);
    expect(await json('update_policy', ...line)).toEqual({ ...planned, stderr: '' });
    expect(await http('GET', at('policies', shop, 'limit'))).toEqual({
      ...{ vhost: shop, name: 'limit', pattern: '^orders', 'apply-to': 'queues', priority: 3 },
      definition: { 'max-length': 20, 'dead-letter-exchange': 'dead', 'dead-letter-routing-key': '1,a=b' },
    });
  });

  test('update_policy asks before a new key takes the policy away from a queue', async () => {
    const line = ['update_policy', 'limit', '-p', shop, '--set', 'delivery-limit=5'];
    const warning = `1 queue in ${shop} (orders) would have no policy instead of policy "limit"`;
    const lostRoute = expect.stringContaining('would lose its dead letter exchange');
    expect(await operator.run(...line, '--yes')).toMatchObject({ code: 69, stderr: lostRoute });
    line.push('--allow-message-loss');
    expect(await operator.run(...line)).toMatchObject({ code: 64, stderr: expect.stringContaining(warning) });
    expect(await operator.run(...line, '--yes')).toMatchObject({ code: 0 });
    const applied = async () => (await operator.run('list_queues', '-p', shop, 'name', 'policy', '-s')).stdout;
    await until('the broker to agree', async () => /^orders\t\n/m.test(await applied()));
    expect(await json('update_policy', 'limit', '-p', shop, '--unset', 'delivery-limit', '--yes')).toMatchObject({
      stderr: expect.stringContaining('would have policy "limit" instead of no policy'),
    });
  });

  test('update_policy changes operator policies everywhere, or none if one would be refused', async () => {
    await policy(shop, 'bulk-a', { 'max-length': 100, expires: 9_000_000 }, 'operator-policies');
    await policy(other, 'bulk-b', { 'max-length': 100 }, 'operator-policies');
    const all = ['--operator', '--pattern', '^bulk-', '--all-vhosts', '--yes'];
    expect(await operator.run('update_policy', ...all, '--unset', 'max-length')).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('clear_operator_policy -p bulk-2 bulk-b'),
    });
    expect((await json('update_policy', ...all, '--set', 'max-length=200')).matches).toMatchObject([
      { before: { 'max-length': 100 } },
      { before: { 'max-length': 100 } },
    ]);
    expect(await http('GET', at('operator-policies', shop, 'bulk-a'))).toMatchObject({
      definition: { 'max-length': 200, expires: 9_000_000 },
    });
  });

  test('health notes policies of equal priority, and its advice ends the tie', async () => {
    const health = async () => {
      const { stdout } = await operator.run('health', '--api-only', '--skip', 'memory,disk', '-o', 'json');
      const { level, notes } = parseValid(stdout, 'health');
      // Other notes name the policies that apply to nothing.
      return { level, notes: notes.filter(({ message }: { message: string }) => message.includes('have priority')) };
    };
    await policy(shop, 'raft-only', { 'delivery-limit': 3 });
    const tied = await health();
    expect(tied.notes).toMatchObject([{ check: 'policies', names: [`queue orders-raft in ${shop}`] }]);
    const advised = tied.notes[0].advice.replace(/.*: rabbitctl /s, '"$@" ');
    // RabbitMQ may have applied either policy, and the command asks if a queue would get another one.
    const asked = await operator.shell(advised);
    if (asked.code !== 0) {
      expect(asked).toMatchObject({ code: 64, stderr: expect.stringContaining('instead of policy "limit"') });
      expect(await operator.shell(`${advised} --yes`)).toMatchObject({ code: 0 });
    }
    expect(await health()).toMatchObject({ notes: [], level: tied.level });
  });

  test('the export of one virtual host has only that host, and can be imported into another', async () => {
    await http('PUT', at('exchanges', shop, 'inner'), { type: 'topic', internal: true, durable: true });
    await http('POST', `${at('bindings', shop)}/e/inner/q/orders`, { routing_key: 'k' });
    await http('PUT', at('vhost-limits', shop, 'max-queues'), { value: 99 });
    await declare(other, 'elsewhere');
    const file = join(operator.home, 'shop.json');
    expect(await operator.run('export_definitions', file, '-p', shop)).toMatchObject({ code: 0, stderr: '' });
    expect(readFileSync(file, 'utf8')).not.toMatch(/password|elsewhere|bulk-b|"vhost"/);
    expect(await operator.run('diff-definitions', file)).toMatchObject({ code: 0 });
    expect(await operator.run('import_definitions', file, '-p', copy, '--verify')).toMatchObject({ code: 0 });
    expect(await names(at('queues', copy))).toEqual(['orders', 'orders-raft']);
    expect(await names(at('operator-policies', copy))).toEqual(['bulk-a']);
    expect(await http('GET', `${at('bindings', copy)}/e/inner/q/orders`)).toHaveLength(1);
  });

  test('queues are purged and deleted by pattern, apart from those that must stay', async ({ onTestFinished }) => {
    for (const name of ['t-empty', 't-full', 't-used']) await declare(other, name);
    await declare(other, 't-raft', 'quorum');
    await declare(other, 't-stream', 'stream');
    const { username, password } = lab();
    const client = await connect({ hostname: host.address, username, password, vhost: other });
    onTestFinished(() => client.close());
    const channel = await client.createChannel();
    await channel.assertQueue('t-mine', { exclusive: true, durable: false });
    await channel.consume('t-used', () => {});
    for (const queue of ['t-full', 't-full', 't-raft', 'elsewhere']) await publish(other, queue);
    const selection = ['-p', other, '--pattern', '^t-'];

    expect(await operator.run('delete_queue', ...selection, '--api-only')).toMatchObject({
      code: 64,
      stderr: expect.stringMatching(/"t-full": 2 messages\n.*"t-raft": number of messages unknown/s),
    });
    const guarded = await json('delete_queue', ...selection, '--if-empty', '--if-unused', '--yes', '--api-only');
    expect(guarded.matches).toEqual([{ name: 't-empty', type: 'classic', messages: 0 }]);
    for (const reason of ['"t-full": it has 2 messages', '"t-used": it is in use', '"t-mine": it is exclusive'])
      expect(guarded.stderr).toContain(`Skipped ${reason}`);

    const purged = await json('purge_queue', ...selection, '--yes');
    expect(purged.matches).toMatchObject([
      { name: 't-full', messages: 2 },
      { name: 't-raft', messages: 1 },
      { name: 't-used', messages: 0 },
    ]);
    const ready = async (queue: string) => (await channel.checkQueue(queue)).messageCount;
    expect([await ready('t-full'), await ready('t-raft'), await ready('elsewhere')]).toEqual([0, 0, 1]);

    expect((await json('delete_queue', ...selection, '--yes', '--api-only')).matches).toHaveLength(4);
    expect(await names(at('queues', other))).toEqual(['elsewhere', 't-mine']);
  });

  test('virtual hosts are deleted by pattern, apart from / and protected ones', async () => {
    const protects = compareVersions(lab().version.replace(/^\d+:|[-+~].*/g, ''), '4.1.0') >= 0;
    if (protects) await http('POST', `${at('vhosts', copy)}/deletion/protection`);
    const selection = ['--pattern', '^(bulk-|/$)', '--api-only'];
    const planned = await operator.run('delete_vhost', ...selection, '--dry-run');
    const deleted = await operator.run('delete_vhost', ...selection, '--yes');
    if (protects) await http('DELETE', `${at('vhosts', copy)}/deletion/protection`);
    expect(planned.stdout).toMatch(/^name\tqueues\tmessages\nbulk-2\t1\t1\n/);
    const skipped = protects ? 'Skipped "bulk-copy": it is protected from deletion\n' : '';
    expect(planned.stderr).toBe(`${skipped}--dry-run: nothing was changed.\n`);
    expect(deleted).toMatchObject({ code: 0, stdout: planned.stdout });
    expect((await names('vhosts')).filter((name) => /^(bulk-|\/$)/.test(name))).toEqual(protects ? ['/', copy] : ['/']);
  });
}
