import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { asAdministrator } from './as-administrator.ts';
import { examples } from './example-story.ts';
import { Operator } from './operator.ts';
import { ensureAlone, toolSays } from './states.ts';

// Runs the examples of the help in a shell against a three-node cluster, in dependency order.

withLab('trixie', 'examples of help', (lab: () => Lab) => {
  let operator: Operator;
  let nodes: readonly string[] = [];

  const hosts = (): readonly [LabHost, LabHost, LabHost] => {
    const [one, two, three] = lab().hosts;
    if (one === undefined || two === undefined || three === undefined) throw new Error('the lab has three hosts');
    return [one, two, three];
  };
  const http = (method: string, path: string, body?: unknown) => asAdministrator(lab(), hosts()[0])(method, path, body);

  beforeAll(async () => {
    const [first, ...others] = hosts();
    // Removes the leftovers of other tests.
    await Promise.all(hosts().map((host) => host.reset()));
    for (const host of others) {
      for (const step of [['stop_app'], ['reset'], ['join_cluster', first.node], ['start_app']])
        await toolSays(host, ...step);
      await host.awaitBroker();
    }
    nodes = hosts().map((host) => host.node);
    operator = new Operator(lab(), { hosts: hosts() });
    for (const folder of ['.local/bin', 'backups']) mkdirSync(join(operator.home, folder), { recursive: true });
    writeFileSync(join(operator.home, 'message.bin'), 'hello');
    writeFileSync(join(operator.home, '.rabbitmqadmin.conf'), '[default]\nhostname = mq1\n');
    // The objects that the examples use in the virtual host /.
    await http('PUT', 'queues/%2F/orders', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    await http('PUT', 'queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } });
    for (const exchange of ['a', 'b', 'events']) await http('PUT', `exchanges/%2F/${exchange}`, { type: 'topic' });
    await http('POST', 'bindings/%2F/e/events/q/orders', { routing_key: 'order.#' });
    await http('POST', 'bindings/%2F/e/events/q/orders', { routing_key: 'a.*' });
  });
  afterAll(async () => {
    operator?.leave();
    for (const usual of [
      ['set_log_level', 'info'],
      ['set_disk_free_limit', '50MB'],
      ['set_vm_memory_high_watermark', '0.6'],
    ])
      await toolSays(hosts()[0], ...usual);
    await ensureAlone(...hosts());
  });

  /** Grants permissions in the new virtual host (add_vhost grants none, like rabbitmqctl), and declares a stream. */
  const prepareVhost = async () => {
    await http('PUT', `permissions/shop/${lab().username}`, { configure: '.*', write: '.*', read: '.*' });
    await http('PUT', 'queues/shop/events', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  };

  /** Adapts an example to the lab: substitutes its host names, and replaces jq, which may be missing, with cat. */
  const forLab = (line: string): string => {
    const named = line
      .replaceAll(/rabbit@mq(\d)/g, (_, digit: string) => nodes[Math.min(Number(digit), 3) - 1] ?? '')
      .replaceAll(/\bmq(\d)\b/g, (_, digit: string) => hosts()[(Math.min(Number(digit), 3) - 1) as 0].name)
      .replaceAll(/-C prod\b/g, '-C lab')
      .replace(/ prod$/, line.includes('diff-definitions') ? ' lab' : '$&')
      .replace('/backups/', 'backups/')
      .replace('--for 1m', '--for 2s')
      .replace(/\brabbitctl\b/, '"$@"');
    const encrypted = named.includes('$ENCRYPTED') ? `ENCRYPTED=$("$@" -q encode '"text"' pass);` : '';
    const packed = named.includes('zcat') ? 'gzip -kf backup.json;' : '';
    const start = `cd '${operator.home}'; jq() { cat; }; SECRET=s3cret; PASSPHRASE=pass; ${encrypted} ${packed}`;
    // Supplies a password in case the command asks for one.
    return named.includes('<') || /^\S+ .*\| "\$@"/.test(named)
      ? `${start} ${named}`
      : `${start} echo s3cret | ${named}`;
  };

  test.each(examples.filter(({ reason }) => reason === undefined).map(({ line }) => line))('%s', async (line) => {
    // The declare_queue example lets this queue expire after a minute, so declare it again.
    if (line.includes(' delete_queue scratch ')) await http('PUT', 'queues/%2F/scratch', { auto_delete: true });
    if (line.includes('get_messages orders.dlq ')) await http('PUT', 'queues/%2F/orders.dlq', { durable: true });
    const ran = await operator.shell(forLab(line));
    expect(ran).toMatchObject({ code: 0, stderr: expect.not.stringContaining('Error') });
    if (line.includes(' add_vhost ')) await prepareVhost();
  });

  test('completion fetches names from the cluster', async () => {
    await http('PUT', 'queues/%2F/orders-of-completion', { durable: true });
    for (const [words, expected] of [
      [['=orders-', 'purge_queue'], /^orders-of-completion\n$/],
      [['=gu', 'delete_user'], /^guest\n/m],
      [['=ev', 'delete_exchange'], /^events\n/m],
      [['=', '-p'], /^\/\n/m],
    ] as const) {
      // Completion does not wait for a slow cluster; a later TAB gets the names.
      const offered = async () => (await operator.run('__complete', 'fish', ...words)).stdout;
      await expect.poll(offered, { timeout: 120_000 }).toMatch(expected);
    }
    expect((await operator.run('__complete', 'fish', '=nosuch', 'purge_queue')).stdout).toBe('');
  });
});
