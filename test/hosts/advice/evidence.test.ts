// What the broker has logged reaches the operator, also if it happened only once.
import { connect } from 'amqplib';
import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { typeLine } from '../typed-lines.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the evidence in a log', (lab) => {
  const { run, addVhost, awaitText } = adviceFollower(lab, { members: 1 });
  const host = () => lab().hosts[0] as LabHost;
  const write = (path: string, input: string) => host().run(['tee', path], { input });

  async function open() {
    const { username, password } = lab();
    const connection = await connect({ hostname: host().address, username, password, vhost: 'shop' });
    const channel = await connection.createChannel();
    const lost = new Promise<Error>((resolve) => channel.on('error', resolve));
    return { connection, channel, lost };
  }

  test('errors that occur once stay visible, and come with the finding about their queue', async () => {
    await addVhost('shop');
    const clients = await Promise.all([open(), open(), open(), open()]);
    const [owner, twin, reader, other] = clients;
    await owner.channel.assertQueue('feed');
    await owner.channel.assertQueue('mine', { exclusive: true });
    await expect(twin.channel.assertQueue('mine', { exclusive: true })).rejects.toThrow('RESOURCE_LOCKED');
    await expect(other.channel.assertQueue('feed', { maxLength: 5 })).rejects.toThrow('inequivalent arg');
    await reader.channel.consume('feed', (message) => message && reader.channel.ack(message), { noAck: true });
    const publishing = setInterval(() => owner.channel.sendToQueue('feed', Buffer.from('x')), 100);
    onTestFinished(async () => {
      clearInterval(publishing);
      await Promise.all(clients.map(({ connection }) => connection.close()));
    });
    expect((await reader.lost).message).toContain('unknown delivery tag');
    for (let count = 0; count < 40; count++) await (await open()).connection.close();

    const once = (cause: string) => new RegExp(`once, \\d+ \\w+ ago, user ${lab().username} from [\\d.]+: .*${cause}`);
    const [badAck, mismatch] = [once('unknown delivery tag'), once("inequivalent arg 'x-max-length' for queue 'feed'")];
    const doctor = await run('doctor');
    for (const error of [badAck, mismatch, once("locked queue 'mine'")]) expect(doctor).toMatch(error);
    expect(doctor).not.toMatch(/no cause|no recent errors|no repeated refusals/);

    for (const report of [['health'], ['describe-queue', 'feed', '-p', 'shop'], ['doctor']]) {
      const text = await awaitText(report, 'These errors in the log name the queue');
      const finding = text.slice(text.indexOf('These errors in the log'));
      expect(finding).toMatch(mismatch);
      expect(finding).toMatch(badAck);
      expect(finding).not.toMatch(/'mine'|no known pattern/);
    }
    expect(await awaitText(['describe-queue', 'feed', '-p', 'shop', '--api-only'], 'no consumer')).not.toMatch(badAck);
  });

  const [seed, settings] = ['/etc/rabbitmq/seed.json', '/etc/rabbitmq/conf.d/90-seed.conf'];
  const queue = { vhost: '/', name: 'slow', durable: true, auto_delete: false, arguments: { 'x-message-ttl': 'ten' } };
  const policy = { vhost: '/', name: 'two', pattern: '^a', priority: 0, definition: { 'max-lenght': 1 } };

  test.each([
    ['load_definitions', { queues: [queue] }, "invalid arg 'x-message-ttl' for queue 'slow' in vhost '/'"],
    ['management.load_definitions', { policies: [policy] }, 'policy two in virtual host /: max-lenght'],
  ])('a boot that fails in %s names the file and the object', async (key, objects, object) => {
    const definitions = { vhosts: [{ name: '/' }], ...objects };
    const service = (action: string) => host().run(['systemctl', action, 'rabbitmq-server']);
    onTestFinished(async () => {
      await host().run(['rm', '-f', seed, settings]);
      expect(await service('restart')).toMatchObject({ code: 0 });
    });
    await host().run(['mkdir', '-p', '/etc/rabbitmq/conf.d']);
    await write(seed, JSON.stringify(definitions));
    await write(settings, `${key} = ${seed}\n`);
    const tried = await awaitText(['-n', host().node, 'check-config'], 'does not boot');
    const dryRun = `echo '${JSON.stringify(definitions)}' | rabbitctl import_definitions - --dry-run || true`;
    expect(await typeLine(lab(), dryRun)).toMatch(/(slow|two) in \/ would be refused/);
    expect(await service('restart')).toMatchObject({ code: 1 });
    await service('stop');
    for (const text of [tried, await awaitText(['doctor'], 'BOOT FAILED')]) {
      expect(text).toMatch(new RegExp(`it imports ${seed} at boot .*${object}.*import_definitions --dry-run`));
      expect(text).not.toMatch(/<<|&lt;/);
    }
  });
});
