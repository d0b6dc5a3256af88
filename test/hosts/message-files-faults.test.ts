import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { run } from '../lab/child-process.ts';
import { installMissing } from '../lab/debian-packages.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { openToAll, speakTls } from './management-port.ts';
import { linesOf, MessageScene, upTo, watch } from './message-files/scene.ts';
import { Operator } from './operator.ts';
import { toolSays } from './states.ts';

const total = 8000;
/** The lines of a load. */
const lineCount = 2500;
const types = ['classic', 'quorum'];

withLab('trixie', 'faults during dump-messages and load-messages lose no message', (lab) => {
  let scene: MessageScene;
  beforeAll(async () => {
    scene = await new MessageScene(lab()).open();
  });
  afterAll(() => scene.close());

  function start(line: string, operator = scene.operator) {
    const child = operator.start(...scene.words(line));
    onTestFinished(() => void child.kill('SIGKILL'));
    return Object.assign(watch(child), { child });
  }

  /** Starts `dump-messages --remove`, and freezes it once it has written more than its first batch. */
  async function frozenDump(queue: string, type: string) {
    await scene.declare(queue, type);
    await scene.fill(queue, total);
    const dump = start(`dump-messages ${queue} --remove --file @${queue}`);
    await until('the second batch', () => statSync(scene.file(queue)).size > 5e5, { every: 2 });
    dump.child.kill('SIGSTOP');
    return dump;
  }

  /** Returns the number of duplicates. */
  async function expectAllInFileOrQueue(queue: string): Promise<number> {
    const inFile = scene.numbersIn(queue);
    expect(inFile.length).toBeGreaterThan(0);
    expect(inFile.length).toBeLessThan(total);
    await until(`${queue} to take its messages back`, async () => (await scene.count(queue)) + inFile.length >= total);
    const all = [...inFile, ...(await scene.drain(queue))];
    expect(new Set(all).size).toBe(total);
    return all.length - total;
  }

  /** Starts `load-messages`, and waits until it has loaded the first 1,000 lines of its open stdin. */
  async function runningLoad(queue: string, type: string, more = '') {
    await scene.declare(queue, type);
    const load = start(`load-messages --to ${queue}${more}`);
    load.child.stdin.write(linesOf(upTo(1000)));
    await scene.awaitCount(queue, 1000);
    return load;
  }

  /** Types the advised command, with the whole input. */
  async function expectAllAfterAdvice(queue: string, stderr: string, count = lineCount): Promise<void> {
    writeFileSync(scene.file('input'), linesOf(upTo(count)));
    const advice = /same input: rabbitctl (.*)/.exec(stderr)?.[1];
    expect(await scene.operator.shell(`"$@" ${advice} < ${scene.file('input')}`), stderr).toMatchObject({ code: 0 });
    const numbers = await scene.drain(queue);
    expect(new Set(numbers).size).toBe(count);
    expect(numbers.length - count).toBeLessThanOrEqual(Number(/duplicate up to (\d+)/.exec(stderr)?.[1] ?? 0));
  }

  test.each(types)('kill -9 during both commands, with a %s queue', async (type) => {
    const dump = await frozenDump(`killed-${type}`, type);
    dump.child.kill('SIGKILL');
    await dump.code;
    expect(await expectAllInFileOrQueue(`killed-${type}`)).toBeLessThanOrEqual(4000);

    const queue = `killed-load-${type}`;
    const load = await runningLoad(queue, type);
    await new Promise((resolve) => load.child.stdin.write(linesOf(upTo(lineCount).slice(1000)), resolve));
    load.child.kill('SIGKILL');
    await load.code;
    expect(await scene.run(`load-messages --to ${queue}`, linesOf(upTo(lineCount)))).toMatchObject({ code: 0 });
    expect(new Set(await scene.drain(queue)).size).toBe(lineCount);
  });

  test('Ctrl-C during both commands duplicates nothing', async () => {
    const dump = await frozenDump('interrupted', 'quorum');
    dump.child.kill('SIGINT');
    dump.child.kill('SIGCONT');
    expect([await dump.code, dump.stderr]).toEqual([130, expect.stringContaining('keep it')]);
    expect(await expectAllInFileOrQueue('interrupted')).toBe(0);

    const load = await runningLoad('interrupted-load', 'classic');
    load.child.kill('SIGINT');
    expect([await load.code, load.stderr]).toEqual([130, expect.stringContaining('1000 messages were loaded.\n')]);
    await expectAllAfterAdvice('interrupted-load', load.stderr, 1500);
  });

  test('a full disk under the file', async () => {
    await scene.declare('disk', 'quorum');
    await scene.fill('disk', total);
    const small = scene.file('small');
    mkdirSync(small);
    const script = `mount -t tmpfs -o size=1m tmpfs ${small} && "$@"; code=$?; cp ${small}/disk ${small}/..; exit $code`;
    const dump = `dump-messages disk -p '${scene.vhost}' --remove --file ${small}/disk`;
    const { code, stderr } = await scene.operator.shell(`unshare -m sh -c '${script}' sh "$@" ${dump}`);
    expect([code, stderr]).toEqual([74, expect.stringMatching(/no space is left[\s\S]*has 4000 messages/)]);
    expect(await expectAllInFileOrQueue('disk')).toBe(0);
  });

  test("the broker's disk alarm holds a load, and lets a dump work", async () => {
    const patient = await runningLoad('patient', 'classic');
    const hasty = await runningLoad('hasty', 'quorum', ' --timeout 8');
    await scene.declare('relief', 'classic');
    await scene.fill('relief', 10);
    await toolSays(scene.host, 'set_disk_free_limit', '100000GB');
    try {
      for (const { child } of [patient, hasty]) child.stdin.end(linesOf(upTo(lineCount).slice(1000)));
      expect([await hasty.code, hasty.stderr]).toEqual([75, expect.stringContaining('confirmed nothing for 8 s')]);
      expect(patient.stderr).toContain('blocks publishers (low on disk)');
      expect(await scene.run('dump-messages relief --remove --file @relief')).toMatchObject({ code: 0 });
    } finally {
      await toolSays(scene.host, 'set_disk_free_limit', '50MB');
    }
    expect(await patient.code).toBe(0);
    expect(await scene.drain('patient')).toEqual(upTo(lineCount));
    await expectAllAfterAdvice('hasty', hasty.stderr);
  });

  test.each([
    ['classic', { 'max-length': 100 }, /line 101 .*would drop its oldest/],
    ['quorum', { 'max-length-bytes': 190 }, /line 101 .*would drop its oldest/],
    ['classic', { 'max-length': 100, overflow: 'reject-publish' }, /line 101 .*refused the message/],
    ['quorum', { 'max-length': 100, overflow: 'reject-publish' }, /refused the message/],
  ])('a full %s queue with %j', async (type, definition, says) => {
    const queue = `full-${type}-${Object.keys(definition).length}`;
    await scene.ask('PUT', 'policies/V/full', { pattern: `^${queue}$`, definition });
    await scene.declare(queue, type);
    // A quorum queue refuses late, so the input is much longer than the limit.
    const { code, stderr } = await scene.run(`load-messages --to ${queue}`, linesOf(upTo(lineCount)));
    expect([code, stderr]).toEqual([69, expect.stringMatching(says)]);
    await scene.ask('DELETE', 'policies/V/full');
    await until('the limit to end', async () => {
      const { policy } = (await scene.ask('GET', `queues/V/${queue}`)) as { policy?: string };
      return !policy;
    });
    await expectAllAfterAdvice(queue, stderr);
  });

  test('TLS and the SSH tunnel', async () => {
    const { host } = scene;
    await installMissing(['openssl'], () => {});
    const subject = ['-subj', '/CN=broker.internal', '-addext', 'subjectAltName=DNS:broker.internal'];
    for (const name of ['broker', 'stranger']) {
      const files = ['-keyout', scene.file(`${name}.key`), '-out', scene.file(`${name}.pem`)];
      await run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '3', ...subject, ...files]);
    }
    const pem = '/var/lib/rabbitmq/broker.pem';
    const input = ['pem', 'key'].map((ending) => readFileSync(scene.file(`broker.${ending}`), 'utf8')).join('');
    await host.run(['sh', '-c', `cat > ${pem} && chown rabbitmq ${pem}`], { input });
    await speakTls(host, pem, pem);
    onTestFinished(async () => {
      await host.ctl('eval', 'rabbit_networking:stop_tcp_listener(5671).');
      await openToAll(host);
      await host.run(['rm', pem]);
    });
    await scene.declare('far', 'classic');
    await scene.fill('far', 300, 1000);
    const api = { url: 'https://{host}:15671', ca: scene.file('broker.pem'), server_name: 'broker.internal' };
    const secure = new Operator(lab(), { hosts: [host], api });
    onTestFinished(() => secure.leave());
    expect(await secure.run(...scene.words('dump-messages far'))).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('offers AMQP only without TLS'),
    });
    const options = `[{certfile, "${pem}"}, {keyfile, "${pem}"}]`;
    await toolSays(host, 'eval', `ok = rabbit_networking:start_ssl_listener(5671, ${options}, 1).`);
    const stranger = `--amqp-url amqps://${host.address} --ca @stranger.pem --server-name broker.internal`;
    expect(await scene.run(`dump-messages far ${stranger}`)).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('not signed by the CA'),
    });
    const ways = [
      [secure, '--no-tunnel', { ssl: true }],
      [scene.operator, '--tunnel', { ssl: false, peer_host: expect.stringMatching(/127\.0\.0\.1|::1/) }],
      [secure, '--tunnel', { ssl: true, peer_host: expect.stringMatching(/127\.0\.0\.1|::1/) }],
    ] as const;
    for (const [index, [operator, way, seen]] of ways.entries()) {
      const dump = start(`dump-messages far --remove --file @far${index} ${way}`, operator);
      expect(await dump.code, dump.stderr).toBe(0);
      const load = start(`load-messages --to far ${way}`, operator);
      load.child.stdin.write(readFileSync(scene.file(`far${index}`)));
      await scene.awaitCount('far', 300);
      await until(`the broker to list the connection of ${way}`, async () => {
        expect(await scene.ask('GET', 'vhosts/V/connections')).toContainEqual(
          expect.objectContaining({ ...seen, user_provided_name: 'rabbitctl (load-messages)' }),
        );
        return true;
      });
      load.child.stdin.end();
      expect(await load.code, load.stderr).toBe(0);
    }
    expect(await scene.drain('far')).toEqual(upTo(300));
  });
});
