import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { compareVersions } from '../../src/versions/capabilities.ts';
import { installMissing } from '../lab/debian-packages.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { withPeer } from './cluster-of-two.ts';
import { linesOf, MessageScene, upTo } from './message-files/scene.ts';

withLab('trixie', 'dump-messages and load-messages', (lab) => {
  let scene: MessageScene;
  let version = '';
  const since = (first: string) => compareVersions(version, first) >= 0;
  const done = async (line: string, input?: string) => {
    const ran = await scene.run(line, input);
    expect(ran.code, `${line}: ${ran.stderr}`).toBe(0);
    return ran;
  };
  const refused = async (code: number, says: string | RegExp, line: string, input?: string) => {
    const ran = await scene.run(line, input);
    expect(ran, line).toMatchObject({ code, stderr: expect.stringMatching(says) });
    return ran.stderr;
  };

  withPeer(lab);
  beforeAll(async () => {
    await installMissing(['python3-pika', 'jq'], () => {});
    scene = await new MessageScene(lab(), lab().hosts[1]).open();
    version = await rabbitVersionAt(scene.host.address);
    await scene.declare('bystander', 'classic');
  });
  afterAll(() => scene.close());

  test.each(['classic', 'quorum'])('a %s queue gets back every type, property and byte, through jq', async (type) => {
    await scene.declare(type, type);
    const sent = await scene.otherClient('samples', type);
    const dumped = await done(`dump-messages ${type} --remove --file @${type} -o json`);
    expect(JSON.parse(dumped.stdout)).toMatchObject({ queue: type, written: 5, removed: 5, inexact: 0 });
    expect([await scene.count(type), statSync(scene.file(type)).mode & 0o777]).toEqual([0, 0o600]);
    const loaded = await scene.operator.shell(
      `jq -c . ${scene.file(type)} | "$@" load-messages -p '${scene.vhost}' --to ${type}`,
    );
    expect(loaded).toEqual({ code: 0, stdout: `Loaded 5 messages into queue "${type}".\n`, stderr: '' });
    expect(await scene.otherClient('take', type, '5')).toEqual(sent);
    expect(await scene.count('bystander')).toBe(0);
  });

  test('a stream gives what it gives to any consumer, from any offset', async () => {
    await Promise.all([scene.declare('stream', 'stream'), scene.declare('copy', 'classic')]);
    await done('load-messages --to stream', linesOf(upTo(2)));
    await scene.otherClient('samples', 'stream', 'stream');
    // The dump reads the replica on the second node, which may still be starting.
    await until('the replicas to have all messages', async () => {
      const members = JSON.parse((await done('stream_status stream --formatter json')).stdout);
      expect(members).toMatchObject([{ offset: 6 }, { offset: 6 }]);
      return true;
    });
    const { stdout } = await done('dump-messages stream --offset 1');
    expect(stdout.match(/"offset":\d+/g)).toEqual(upTo(6).map((index) => `"offset":${index + 1}`));
    await done('load-messages --to copy', stdout);
    const original = await scene.otherClient('take', 'stream', '7', 'stream');
    expect(await scene.otherClient('take', 'copy', '6')).toEqual(original.slice(1));
  });

  test('a value that cannot be published again stops --remove before it removes anything', async () => {
    await scene.declare('odd', 'classic');
    await scene.otherClient('inexact', 'odd');
    const dump = 'dump-messages odd --remove --file @odd';
    await refused(65, /message 2 .*"trace".*correlation_id is not UTF-8[\s\S]*No message was written or removed/, dump);
    expect([await scene.count('odd'), existsSync(scene.file('odd'))]).toEqual([2, false]);
    await done(`${dump} --allow-inexact`);
    await refused(73, /never replaces a file/, dump);
    await refused(65, /line 2 of .*exactly[\s\S]*1 message was loaded/, 'load-messages @odd --to odd');
    await done('load-messages @odd --to odd --allow-inexact --from-line 2');
    expect(await scene.count('odd')).toBe(2);
  });

  test('a bad line is named, and the advised command loads the rest', async () => {
    await scene.declare('bad', 'classic');
    writeFileSync(scene.file('bad'), linesOf(upTo(5)).replace('"3"', '3'));
    const said = await refused(65, /line 4 of .*must be a string[\s\S]*3 messages were/, 'load-messages @bad --to bad');
    writeFileSync(scene.file('bad'), linesOf(upTo(5)));
    expect(await scene.operator.shell(`"$@" ${/: rabbitctl (.*)/.exec(said)?.[1]}`)).toMatchObject({ code: 0 });
    expect(await scene.drain('bad')).toEqual(upTo(5));
  });

  describe.runIf(runsTier('all'))('in the sweeps', () => {
    test.each(['classic', 'quorum'])('a dump keeps a long %s queue, and --limit takes no more', async (type) => {
      const queue = `long-${type}`;
      await scene.declare(queue, type);
      await scene.fill(queue, 4500);
      await done(`dump-messages ${queue} --limit 2100 --remove --file @${queue}-head`);
      expect(scene.numbersIn(`${queue}-head`)).toEqual(upTo(2100));
      await done(`dump-messages ${queue} --yes --file @${queue}`);
      expect(readFileSync(scene.file(queue), 'utf8')).not.toContain('"redelivered":true');
      const rest = upTo(4500).slice(2100);
      expect(scene.numbersIn(queue)).toEqual(rest);
      await scene.awaitCount(queue, rest.length);
      const left = await scene.drain(queue);
      expect(type === 'classic' ? left : left.toSorted((one, other) => one - other)).toEqual(rest);
    });

    test('a dump that counts against a delivery limit keeps a message on its last delivery', async () => {
      await scene.declare('limited', 'quorum', { 'x-delivery-limit': 1 });
      await scene.fill('limited', 2);
      if (since('4.3.0')) {
        for (const _ of upTo(3)) await done('dump-messages limited');
        return scene.awaitCount('limited', 2);
      }
      expect((await done('dump-messages limited')).stderr).not.toContain('Warning');
      await refused(69, /2 messages that have reached the delivery limit of 1/, 'dump-messages limited --yes');
      const last = await done('dump-messages limited --allow-message-loss');
      expect(last.stderr).toContain('took 2 messages past the delivery limit');
      expect(last.stdout).not.toContain('x-delivery-count');
      await scene.awaitCount('limited', 0);
    });

    test('an auto-delete queue survives, also when the reader closes the pipe', async () => {
      await scene.declare('auto', 'classic', {}, true);
      await scene.fill('auto', 100, 2000);
      const ran = await scene.operator.shell(`"$@" dump-messages auto -p '${scene.vhost}' | head -c 12`);
      expect(ran).toMatchObject({ stdout: '{"version":1', stderr: '' });
      expect(await scene.drain('auto')).toEqual(upTo(100));
    });

    test.each(['classic', 'quorum'])('a %s queue with a single active consumer', async (type) => {
      const queue = `single-${type}`;
      await scene.declare(queue, type, { 'x-single-active-consumer': true });
      await scene.fill(queue, 2100);
      await done(`dump-messages ${queue} --yes --file @${queue}`);
      expect(scene.numbersIn(queue)).toEqual(upTo(2100));
      await scene.withChannel(async (channel) => {
        await channel.prefetch(1);
        await channel.consume(queue, () => {});
        const line = `dump-messages ${queue} --yes --limit 1`;
        if (type === 'quorum') await refused(69, /only to its single active consumer/, line);
        else {
          expect((await done(line)).stderr).toMatch(/^Copied 1 message/);
          await refused(69, /has 1 consumer.*\n.*has 2.?099 ready messages/, `dump-messages ${queue} --yes`);
        }
      });
    });

    test('a long stream, an empty one, and large messages', async () => {
      await Promise.all([scene.declare('log', 'stream'), scene.declare('large', 'classic')]);
      expect(await done('dump-messages log')).toMatchObject({ stdout: '' });
      await Promise.all([scene.fill('log', 7000), scene.fill('large', 12, 4e6)]);
      await done('dump-messages log --file @log');
      await done('dump-messages log --file @log-part --offset 10 --limit 2500');
      await done('dump-messages large --remove --file @large');
      expect(scene.numbersIn('log')).toEqual(upTo(7000));
      expect(scene.numbersIn('log-part')).toEqual(upTo(2510).slice(10));
      await done('load-messages @large --to large');
      expect(await scene.drain('large')).toEqual(upTo(12));
      await refused(64, /removes nothing from a stream/, 'dump-messages log --remove --file @none');
    });

    test('load-messages names what the broker would refuse or drop', async () => {
      await scene.declare('bound', 'classic');
      await scene.ask('POST', 'bindings/V/e/amq.direct/q/bound', { routing_key: 'k' });
      const keyed = ['k', 'other', 'k'].map((key) => `{"version":1,"routing_key":"${key}","payload":"0"}\n`).join('');
      await refused(69, /line 2 of stdin: no queue received/, 'load-messages --exchange amq.direct', keyed);
      const load = 'load-messages --to bound';
      const withProperties = (properties: object) => JSON.stringify({ version: 1, properties, payload: '' });
      await refused(65, /line 1 .*user_id is "ann"/, load, withProperties({ user_id: 'ann' }));
      await refused(65, /line 1 .*larger than 64 KiB/, load, withProperties({ headers: { a: 'a'.repeat(70_000) } }));
      await refused(69, /line 1 .*invalid expiration/, load, withProperties({ expiration: 'soon' }));
      await refused(65, /There is no queue "none"/, 'load-messages --to none', keyed);
      await refused(65, /There is no exchange "none"/, 'load-messages --exchange none', keyed);
      await refused(69, /no AMQP connection/, `dump-messages bound --amqp-url amqp://${scene.host.address}:15672`);
    });

    test('a user with the tag management needs only permissions', async () => {
      await scene.declare('own', 'quorum');
      await scene.ask('PUT', 'users/files', { password: 'files', tags: 'management' });
      try {
        writeFileSync(scene.file('password'), 'files', { mode: 0o600 });
        const login = '--username files --password-file @password';
        const names = '^own(\\.rabbitctl)?$';
        await scene.ask('PUT', 'permissions/V/files', { configure: '^own\\.rabbitctl$', write: names, read: names });
        await done(`load-messages --to own ${login}`, linesOf([1]));
        await done(`dump-messages own --remove --file @own ${login}`);
        await refused(77, /bystander/, `load-messages --to bystander ${login}`, linesOf([1]));
      } finally {
        await scene.ask('DELETE', 'users/files');
      }
    });
  });
});
