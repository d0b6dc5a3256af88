import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { healthRunner } from '../health-asked.ts';
import { stopVhost } from '../health-faults.ts';
import { openToAll, speakTls } from '../management-port.ts';
import { Operator } from '../operator.ts';
import { ensureAlone, outputOf, toolSays } from '../states.ts';

const folder = '/var/lib/rabbitmq/served';
const issue = (name: string, options: string) =>
  `openssl req -x509 -newkey rsa:2048 -nodes -keyout ${name}.key -out ${name}.pem -subj /CN=${name} ${options}`;
const signed = (days: number) => issue('broker', `-CA ca.pem -CAkey ca.key -days ${days}`);

withLab('trixie', 'served certificates and a full disk', (lab) => {
  let host: LabHost;
  let operator: Operator;
  const sh = async (...lines: string[]) => outputOf('sh', await host.run(['sh', '-ec', lines.join('\n')]));
  const run = async (...argv: string[]) => outputOf(argv.join(' '), await operator.run(...argv));
  const health = async (name: string, ...options: string[]) => {
    const { findings, notChecked } = await healthRunner(operator)(...options);
    const found = findings.filter(({ check }) => check === name);
    return {
      lines: found.map(({ level, message }) => `${level} ${message}`),
      advice: found.map(({ advice }) => advice).join('\n'),
      gaps: notChecked.filter(({ check }) => check === name).map(({ reason }) => reason),
    };
  };

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    operator = new Operator(lab(), { hosts: [host] });
  });
  afterAll(() => operator.leave());

  test('judges what each listener serves', async ({ onTestFinished }) => {
    onTestFinished(async () => {
      await toolSays(
        host,
        'eval',
        '[rabbit_networking:stop_tcp_listener(L) || L <- [5671, 5681, {"127.0.0.1", 5691}]].',
      );
      await openToAll(host);
      await sh(`rm -r ${folder}`);
    });
    const unused = issue('unused', '-not_before 20240101000000Z -not_after 20240102000000Z');
    await sh(
      `mkdir ${folder}; cd ${folder}`,
      issue('ca', '-days 900'),
      unused,
      signed(3),
      'cat ca.pem unused.pem > all.pem; chown -R rabbitmq .',
    );
    await speakTls(host, `${folder}/broker.pem`, `${folder}/broker.key`);
    expect
      .soft((await health('certificates')).lines)
      .toEqual([expect.stringMatching(/^critical .*"broker" on port 15671 \(https\) .* in 2 days/)]);

    const listen = (address: string, version: string, cas: string) =>
      `rabbit_networking:start_ssl_listener(${address}, [{certfile, "${folder}/broker.pem"}, {keyfile, "${folder}/broker.key"}, {cacertfile, "${folder}/${cas}.pem"}, {verify, verify_peer}, {fail_if_no_peer_cert, true}, {versions, ['tlsv${version}']}], 1)`;
    await toolSays(
      host,
      'eval',
      `${listen('5671', '1.2', 'all')}, ${listen('5681', '1.3', 'all')}, ${listen('{"127.0.0.1", 5691}', '1.2', 'ca')}.`,
    );
    const unusedCa = expect.stringMatching(/^warning a CA certificate in .*all.pem.* expired on 2024-01-02/);
    const tunnelled = await health('certificates', '--tunnel');
    expect
      .soft(tunnelled)
      .toMatchObject({ lines: [expect.stringMatching(/5671 .*5681 .*5691 .*15671/), unusedCa], gaps: [] });
    expect.soft(await sh(/openssl storeutl.*/.exec(tunnelled.advice)?.[0] ?? 'false')).toContain('CN=unused');

    // As after `cp -p`: the files are new, but the listeners do not notice.
    await sh(`cd ${folder}`, signed(400), 'touch -d 2024-01-01 broker.*');
    expect.soft(await health('certificates')).toEqual({
      lines: [expect.stringMatching(/^critical .*5671 .*5681 .*15671/), unusedCa],
      advice: expect.stringContaining("eval 'ssl:clear_pem_cache().'"),
      gaps: [expect.stringContaining('port 5691 (amqp/ssl)')],
    });
    await run('-n', host.node, 'eval', 'ssl:clear_pem_cache().');
    expect.soft((await health('certificates')).lines).toEqual([unusedCa]);
    expect(await run('doctor')).toContain('✓ clients');
  });

  test('names the queues that fill the disk, and who holds them back', async ({ onTestFinished }) => {
    const { username, password } = lab();
    await run('add_vhost', 'full');
    onTestFinished(async () => {
      await toolSays(host, 'set_disk_free_limit', '50000000');
      await run('delete_vhost', 'full');
    });
    await run('set_permissions', '-p', 'full', username, '.*', '.*', '.*');
    const connection = await connect({ hostname: host.address, username, password, vhost: 'full' });
    const closed = new Promise((resolve) => connection.on('error', resolve).on('close', resolve));
    const channel = await connection.createConfirmChannel();
    for (const type of ['quorum', 'classic', 'stream']) {
      await channel.assertQueue(`${type} ö`, { arguments: { 'x-queue-type': type } });
      for (let sent = 0; sent < 50; sent++)
        channel.sendToQueue(`${type} ö`, Buffer.alloc(100_000), { persistent: true });
    }
    await channel.waitForConfirms();
    await channel.get('classic ö');
    for (const consumerTag of ['stuck', 'later']) {
      const consumer = await connection.createChannel();
      await consumer.prefetch(1);
      await new Promise((resolve) => consumer.consume('quorum ö', resolve, { consumerTag }));
      await toolSays(host, 'eval', 'ra_log_wal:force_roll_over(ra_log_wal).');
    }
    await toolSays(host, 'set_disk_free_limit', '900000GB');
    const advice = await until(
      'the counts and the consumer of the quorum queue',
      async () => {
        const { advice } = await health('alarms');
        expect(advice).toMatch(/quorum queue quorum ö in full takes 5.* with 50 messages \(2 unacknowledged\)/);
        expect(advice).toContain('The consumer');
        return advice;
      },
      { seconds: 40 },
    );
    expect
      .soft(advice)
      .toMatch(/The consumer stuck on channel .* \(2\) has held a message of quorum ö in full for \d+ s/);
    expect.soft(advice).toMatch(/classic ö in full takes 5 MB.*\n {2}A basic.get on channel .* \(1\)/);
    expect.soft(advice).toContain('The stream stream ö in full takes 5 MB');
    expect
      .soft(await operator.run('doctor'))
      .toMatchObject({ code: 69, stdout: expect.stringMatching(/consumer stuck.*Fix first: alarms/s) });
    const listing = /list_queues.*/.exec((await health('alarms', '--api-only')).advice)?.[0] ?? '';
    expect.soft(await run(...listing.split(' '))).toContain('quorum ö');
    await run('close_connection', /close_connection '(.*)' stuck/.exec(advice)?.[1] ?? '', 'stuck');
    await closed;
  });

  test('advises no purge for an empty quorum queue that holds the disk', async ({ onTestFinished }) => {
    const { username, password } = lab();
    onTestFinished(async () => void (await toolSays(host, 'set_disk_free_limit', '50000000')));
    const connection = await connect({ hostname: host.address, username, password });
    const channel = await connection.createConfirmChannel();
    await channel.assertQueue('drained', { arguments: { 'x-queue-type': 'quorum' } });
    for (let sent = 0; sent < 50; sent++) channel.sendToQueue('drained', Buffer.alloc(100_000));
    await channel.waitForConfirms();
    for (let got = 0; got < 50; got++) await channel.get('drained', { noAck: true });
    await connection.close();
    await toolSays(host, 'eval', 'ra_log_wal:force_roll_over(ra_log_wal).');
    await toolSays(host, 'set_disk_free_limit', '900000GB');
    const advice = await until('the size of the empty queue', async () => {
      const { advice } = await health('alarms');
      return /drained takes 5.* with 0 messages/.test(advice) && advice;
    });
    expect(advice).not.toContain('or purge');
    const kilobytes = async () => Number.parseInt(await sh('du -sk /var/lib/rabbitmq/mnesia/*/quorum'), 10);
    const before = await kilobytes();
    await run(...(/delete_queue.*/.exec(advice)?.[0] ?? '').split(' '));
    await until('the space to be free', async () => before - (await kilobytes()) > 4000);
  });

  test('doctor fails beside a virtual host that is down', async ({ onTestFinished }) => {
    // The broker periodically restarts virtual hosts that are down.
    const reconcile = (isOn: boolean) =>
      toolSays(host, 'eval', `application:set_env(rabbit, vhost_process_reconciliation_enabled, ${isOn}).`);
    onTestFinished(async () => {
      await reconcile(true);
      await toolSays(host, 'delete_vhost', 'lame');
    });
    await reconcile(false);
    await stopVhost(host, 'lame');
    for (const options of [[], ['--url', `http://${host.address}:15672`]]) {
      const { stdout } = await operator.run('doctor', ...options);
      expect.soft(stdout).toContain('✗ vhosts: virtual hosts are down: lame');
      expect.soft(stdout).not.toContain('No check failed');
    }
  });
});
