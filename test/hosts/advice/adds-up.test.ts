import { setTimeout } from 'node:timers/promises';
import { type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower, health } from './follow.ts';

withLab('forky', 'messages that do not add up, and the warnings of the broker', (lab) => {
  const { run, follow, awaitText, expectGone } = adviceFollower(lab, { members: 1 });
  const report = health('--api-only');
  const quorum = { 'x-queue-type': 'quorum' };
  const login = () => ({ hostname: lab().hosts[0]?.address ?? '', username: lab().username, password: lab().password });
  const shell = async (line: string) =>
    expect(await lab().hosts[0]?.run(['sh', '-c', line])).toMatchObject({ code: 0 });
  const evaluate = (code: string) => run('-n', lab().hosts[0]?.node ?? '', 'eval', code);
  let link: ChannelModel;
  let timer: NodeJS.Timeout;
  let polled: Promise<unknown> | undefined;

  beforeAll(async () => {
    await run('set_permissions', lab().username, '.*', '.*', '.*');
    await run('set_policy', 'short', '^full-', '{"max-length":50,"overflow":"reject-publish"}');
    // By default, the broker tries to forward dead letters again after 3 minutes.
    await evaluate('application:set_env(rabbit, dead_letter_worker_publisher_confirm_timeout, 5000).');
    link = await connect(login());
    const channel = await link.createChannel();
    const keeping = { 'x-message-ttl': 100, 'x-overflow': 'reject-publish', 'x-dead-letter-strategy': 'at-least-once' };
    const deadLetters = (key: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': key });
    const queues = {
      stuck: { ...quorum, ...keeping, ...deadLetters('missing') },
      delay: { ...quorum, ...keeping, ...deadLetters('working') },
      retried: { ...quorum, 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 600_000 },
      working: quorum,
      'full-classic': {},
      'full-quorum': quorum,
      rejecting: {},
    };
    for (const [name, args] of Object.entries(queues)) await channel.assertQueue(name, { arguments: args });
    await channel.prefetch(1);
    await channel.consume('working', (message) => message && channel.ack(message));
    await channel.consume('rejecting', (message) => message && channel.reject(message, false));
    await channel.consume('retried', (message) => message && channel.reject(message, true));
    let turn = 0;
    timer = setInterval(() => {
      for (const name of Object.keys(queues)) channel.sendToQueue(name, Buffer.from('x'));
      if (++turn % 5 === 0)
        polled = Promise.all(['full-classic', 'full-quorum'].map((name) => channel.get(name, { noAck: true })));
    }, 100);
  });
  afterAll(async () => {
    clearInterval(timer);
    await shell('rm -f /etc/rabbitmq/conf.d/90-log.conf');
  });

  test('names the queues that refuse publishers, and their limit can be raised', async () => {
    for (const name of ['full-classic', 'full-quorum']) await awaitText(report, `${name} (max-length 50)`);
    await follow('update_policy --set', report, { fill: { NUMBER: '100000' } });
    await expectGone('refuse publishers', report);
  });

  test('names only the queue whose dead letters stay, and doctor quotes the broker', async () => {
    const text = await awaitText(report, 'neither ready nor unacknowledged');
    expect(text).toMatch(/no consumer gets them: stuck \([\d,]+; dead letters that no target queue has confirmed\)$/m);
    expect(await awaitText(['doctor'], 'Fix first: unaccounted')).toContain('Cannot forward any dead-letter messages');
  });

  test('names a queue that loses messages although it has no limit', async () => {
    expect(await awaitText(report, 'no limit of the queue explains it')).toMatch(/got them: rejecting \([^)]*\)$/m);
  });

  test('doctor says that it found no known pattern', async () => {
    const text = await awaitText(['doctor', '--api-only'], 'doctor found no known pattern');
    expect(text).not.toContain('No check failed');
  });

  test('the dead letters leave once their queue is declared', async () => {
    await follow('declare_queue --queue-type', report);
    await expect
      .poll(() => run('list_queues', 'name', 'messages'), { timeout: 60_000, interval: 3000 })
      .toMatch(/^missing\t\d{3}/m);
    await expectGone('neither ready nor unacknowledged', report);
  });

  test.each([
    ['log.file.formatter.time_format = epoch_usecs'],
    ['log.file.formatter = json\nlog.file.formatter.time_format = epoch_secs'],
    ['log.file = false\nlog.journald = true'],
  ])('groups a warning that nobody knows, and finds refusals, with %j', async (settings) => {
    clearInterval(timer);
    await polled;
    await link.close().catch((error: Error) => expect(error.message).toMatch(/closed/i));
    await shell(`mkdir -p /etc/rabbitmq/conf.d; echo '${settings}' >/etc/rabbitmq/conf.d/90-log.conf`);
    await shell('systemctl restart rabbitmq-server; sleep 6');
    // The log leaves out the processes whose output goes to the node tool.
    const warn = 'logger:warning("the gizmo ~b failed:~n\\"enospc\\"", [N]), timer:sleep(1100)';
    await evaluate(`group_leader(whereis(init), self()), [begin ${warn} end || N <- [1, 2, 3]].`);
    for (let count = 0; count < 6; count++) {
      await expect(connect({ ...login(), password: 'wrong' })).rejects.toThrow();
      // At most two refusals a second are counted.
      await setTimeout(600);
    }
    const text = await awaitText(['doctor'], 'refused repeatedly');
    expect(text).toMatch(/3 times, last \d+ s ago: \[warning\] the gizmo 3 failed: "enospc"/);
    expect(text).toContain('enospc means that a disk is full');
  });
});
