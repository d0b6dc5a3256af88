import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { compareVersions } from '../../src/versions/capabilities.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { pluginBench, publishKey } from './plugin-bench.ts';

withLab('trixie', 'commands that could lose messages or show secrets', (lab) => {
  const bench = pluginBench(lab, () => ['rabbitmq_shovel'], ['safe']);
  let version = '';
  let withoutHttp: Operator;
  const since = (first: string) => compareVersions(version, first) >= 0;
  const run = (line: string, operator = bench.operator) => operator.run('-p', 'safe', ...line.split(' '));
  const declare = async (name: string, type: string, messages: number, more = {}) => {
    await bench.ask('PUT', `queues/safe/${name}`, { durable: true, arguments: { 'x-queue-type': type, ...more } });
    for (let sent = 0; sent < messages; sent++) await publishKey(bench, 'safe/amq.default', name);
  };

  beforeAll(async () => {
    version = await rabbitVersionAt(bench.host.address);
    withoutHttp = new Operator(lab(), { hosts: [bench.host], api: { url: 'http://{host}:1' } });
  });
  afterAll(() => withoutHttp?.leave());

  test.each([
    ['| true', 0, 'at least 3'],
    ['-o json | true', 0, 'at least 3'],
    ['-q --formatter pretty_table | true', 0, 'up to 3'],
    ['>/dev/full', 74, 'at least 3'],
    ['-o json >/dev/full', 74, 'at least 3'],
  ])('get_messages %s counts the lost messages', async (end, code, count) => {
    await declare('taken', 'classic', 3);
    const ran = await bench.operator.shell(
      `"$@" get_messages taken -p safe --count 9 --ack-mode ack_requeue_false ${end}`,
    );
    expect(ran).toMatchObject({ code, stderr: expect.stringContaining(`; ${count} could not be printed`) });
    expect(ran.stderr).not.toContain('again');
  });

  test('delete_queue --if-empty fails for a quorum queue, and works for a classic one without HTTP', async () => {
    await declare('quorum', 'quorum', 1);
    for (const operator of [bench.operator, withoutHttp])
      expect(await run('delete_queue quorum -e', operator)).toMatchObject({
        code: 64,
        stderr: expect.stringContaining('do not support --if-empty'),
      });
    await declare('classic', 'classic', 0);
    expect(await run('delete_queue classic -e', withoutHttp)).toMatchObject({ code: 0 });
  });

  test('delete_queue keeps a stream that has just got a message or a consumer', async ({ skip }) => {
    skip(!since('3.9.0'));
    await declare('full', 'stream', 1);
    for (const operator of [bench.operator, withoutHttp])
      expect(await run('delete_queue full -e', operator)).toMatchObject({
        code: 64,
        stderr: expect.stringContaining('it has 1 message'),
      });
    expect(await run('delete_queue full -e --api-only')).toMatchObject({ code: 69 });
    const { username, password } = lab();
    const connection = await connect({ hostname: bench.host.address, username, password, vhost: 'safe' });
    onTestFinished(() => connection.close());
    const channel = await connection.createChannel();
    await channel.prefetch(1);
    await channel.consume('full', () => {});
    expect((await run('delete_queue full -u')).stderr).toContain('it has 1 consumer');
    await declare('empty', 'stream', 0);
    expect(await run('delete_queue empty -e -u')).toMatchObject({ code: 0, stderr: '' });
  });

  test('a refused import shows no password, and neither does the log', async () => {
    for (const password of ['HUSH#', 'HUSH/ HUSH', 'HUSH@x:HUSH', 'HUSH%zz']) {
      const value = { 'src-uri': `amqp://u:${password}@localhost`, 'src-queue': 'a', 'dest-uri': 'amqp://' };
      const input = JSON.stringify({ parameters: [{ vhost: 'safe', component: 'shovel', name: 'refused', value }] });
      const { code, stdout, stderr } = await bench.operator.runAs(
        { input },
        'import_definitions',
        '--print-stacktrace',
        '--allow-message-loss',
      );
      expect([code, stderr]).toEqual([69, expect.stringContaining('refused')]);
      expect(stdout + stderr).not.toContain('HUSH');
    }
    const log = (...more: string[]) => bench.operator.run('-n', bench.host.node, 'log_tail', '-N', '400', ...more);
    // Later releases cut the reason short in their log.
    const refusal = /.*(URI is not valid|Validation failed.*"\.\.\.>>).*/s;
    const text = await until('the log', async () => refusal.exec((await log()).stdout)?.[0]);
    expect(text.match(/.*HUSH.*/g)).toBeNull();
    const { stdout } = await log('-o', 'json');
    expect([refusal.test(stdout), stdout.match(/.*HUSH.*/g)]).toEqual([true, null]);
  });
});
