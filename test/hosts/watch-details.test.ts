import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { screenOf, Watched } from './processes.ts';

const vhost = 'watch/details';

withLab('trixie', 'watch in detail', (lab) => {
  test('filters, and opens a queue, a connection and a channel', async ({ onTestFinished }) => {
    const { username, password } = lab();
    const hosts = lab().hosts.slice(0, 1);
    const operator = new Operator(lab(), { hosts });
    onTestFinished(async () => {
      await operator.run('delete_vhost', vhost);
      operator.leave();
    });
    await operator.run('add_vhost', vhost);
    await operator.run('set_permissions', '-p', vhost, username, '.*', '.*', '.*');
    const login = { protocol: 'amqp', hostname: hosts[0]?.address ?? '', username, password, vhost };
    const connection = await connect(login, { clientProperties: { connection_name: 'billing' } });
    onTestFinished(() => connection.close());
    const channel = await connection.createChannel();
    await channel.assertQueue('café (idle)', { durable: true, arguments: { 'x-max-length': 9 } });
    await channel.prefetch(7);
    await channel.consume('café (idle)', () => {}, { consumerTag: 'worker' });

    // A recording lists a queue whose count is still unknown.
    const counts = () => asAdministrator(lab(), lab().host(hosts[0]?.name ?? ''))('GET', 'queues?page=1&page_size=500');
    const idle = expect.objectContaining({ name: 'café (idle)', messages: 0 });
    await expect
      .poll(counts, { timeout: 60_000, interval: 500 })
      .toMatchObject({ items: expect.arrayContaining([idle]) });

    const file = join(operator.home, 'seen.ndjson');
    const watch = new Watched(operator.onTerminal('watch', '--interval', '500ms', '--record', file));
    onTestFinished(() => void watch.child.kill());
    const shows = (keys: string, wanted: RegExp) => {
      watch.child.stdin.write(keys);
      return expect.poll(() => screenOf(watch), { timeout: 60_000, interval: 200 }).toMatch(wanted);
    };
    await shows('', /q quit/);
    await shows('/CAFé (\r', /queues: 1 .*\ncafé \(idle\)/);
    await shows('\r', /arguments .*x-max-length=9.*prefetch 7, tag worker/s);
    await shows('\rc/billing\r', /connections: 1 .*\nbilling /);
    await shows('\r', /client name +billing.*channel +1: consumers 1/s);
    await shows(`\rc/${vhost}\r`, /channels: 1 /);
    await shows('\r', /queue café \(idle\), prefetch 7/);
    await channel.close();
    await shows('', /this channel no longer exists/);
    await shows('\r', /no channel matches/);
    watch.child.stdin.write('q');
    expect((await watch.ended).code).toBe(0);
    expect(readFileSync(file, 'utf8')).not.toMatch(/café \(idle\)|billing/);
  });
});
