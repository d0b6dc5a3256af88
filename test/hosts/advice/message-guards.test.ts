import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { installMissing } from '../../lab/debian-packages.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { rabbitVersionAt } from '../../lab/management.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { linesOf, MessageScene, upTo } from '../message-files/scene.ts';
import { ensureAlone, ensureCluster, outputOf, toolSays } from '../states.ts';

withLab('trixie', 'dumps, policies and copies do no harm without a word', (lab) => {
  let scene: MessageScene;
  const ends = async (code: number, line: string, input?: string) => {
    const ran = await scene.run(line, input);
    expect(ran.code, `${line}: ${ran.stderr}${ran.stdout.slice(0, 2000)}`).toBe(code);
    return ran.stderr;
  };
  const sampled = (queue: string, count: number, size: number) =>
    until(`the statistics of ${queue}`, async () => {
      const sample = (await scene.ask('GET', `queues/V/${queue}`)) as Record<string, number>;
      return sample.messages === count && Number(sample.message_bytes) >= count * size;
    });

  beforeAll(async () => {
    await installMissing(['python3-qpid-proton', 'jq'], () => {});
    scene = await new MessageScene(lab()).open();
  });
  afterAll(() => scene.close());

  test('a dump stops before the memory alarm, and both advised ways work', async () => {
    const evaluate = async (code: string) => (await toolSays(scene.host, 'eval', code)).trim();
    await scene.declare('heavy', 'classic');
    await scene.fill('heavy', 50_000, 3000);
    await sampled('heavy', 50_000, 3000);
    const usual = await evaluate(`Usual = vm_memory_monitor:get_vm_memory_high_watermark(),
      vm_memory_monitor:set_vm_memory_high_watermark({absolute, vm_memory_monitor:get_rss_memory() + 150000000}), Usual.`);
    const sampledLimit = (isLow: boolean) =>
      until('the statistics to have the watermark', async () => {
        const { mem_limit } = (await scene.ask('GET', `nodes/${scene.host.node}`)) as { mem_limit: number };
        return mem_limit < 1e9 === isLow;
      });
    onTestFinished(async () => {
      await evaluate(`vm_memory_monitor:set_vm_memory_high_watermark(${usual}).`);
      await sampledLimit(false);
    });
    await sampledLimit(true);
    const alarms = async () =>
      (
        await scene.host.run([
          'grep',
          '-c',
          'memory resource limit alarm set',
          `/var/log/rabbitmq/${scene.host.node}.log`,
        ])
      ).stdout;
    const before = await alarms();
    const said = await ends(69, 'dump-messages heavy --file @heavy');
    expect(said).toMatch(/needs about 525 MiB.*cannot hold more messages.*None was removed/s);
    await scene.awaitCount('heavy', 50_000);
    await ends(0, `dump-messages heavy --file @part ${said.match(/--limit \d+/g)?.at(-1)}`);
    await ends(0, 'dump-messages heavy --remove --file @all');
    expect(scene.numbersIn('all')).toEqual(upTo(50_000));
    expect([before, await alarms()]).toEqual([expect.stringMatching(/^\d/), before]);
  });

  test("a reader may pause for longer than the broker's send timeout", async () => {
    const read = async (type: string) => {
      await scene.declare(`slow-${type}`, type);
      await scene.fill(`slow-${type}`, 1900, 50_000);
      const dump = `"$@" dump-messages slow-${type} -p '${scene.vhost}' --yes -q`;
      const ran = await scene.operator.shell(`${dump} | { sleep 50; grep -o '"payload":"[0-9]*' | cut -c12-; }`);
      expect(ran).toMatchObject({ stderr: '', stdout: `${upTo(1900).join('\n')}\n` });
    };
    await Promise.all(['classic', 'quorum', 'stream'].map(read));
  });

  test('messages and clients of AMQP 1.0 are named before anything is removed', async ({ skip }) => {
    if ((await rabbitVersionAt(scene.host.address)).startsWith('3.')) skip();
    await scene.declare('modern', 'classic');
    const program = join(import.meta.dirname, '../message-files/amqp10-client.py');
    const client = spawn('/usr/bin/python3', [program], { stdio: ['pipe', 'inherit', 'inherit'] });
    onTestFinished(() => void client.stdin.end());
    const { username, password } = lab();
    client.stdin.write(
      `${JSON.stringify({ host: scene.host.address, username, password, vhost: scene.vhost, queue: 'modern' })}\n`,
    );
    await scene.awaitCount('modern', 2);
    await until('the client to be listed', async () =>
      /AMQP 1-0/.test(JSON.stringify(await scene.ask('GET', 'connections'))),
    );
    const dump = 'dump-messages modern --remove --file @modern';
    expect(await ends(69, `${dump} --yes`)).toMatch(/clients have 1 connection.*Nothing was changed/s);
    expect(await ends(65, `${dump} --allow-message-loss`)).toMatch(/message 1 .*lacks subject.*No message was/s);
    expect(JSON.parse((await scene.run(`${dump} --allow-inexact -o json`)).stdout)).toMatchObject({
      removed: 2,
      inexact: 2,
    });
    await ends(0, 'load-messages @modern --to modern --allow-inexact');
  });

  test('a long stack trace is named, and the advised filter makes its line load', async () => {
    await scene.declare('traces', 'classic');
    await scene.fill('traces', 2);
    const properties = { headers: { 'x-exception-stacktrace': 'at '.repeat(37_000), kept: 1 } };
    await scene.ask('POST', 'exchanges/V/amq.default/publish', {
      routing_key: 'traces',
      payload: '7',
      payload_encoding: 'string',
      properties,
    });
    const dump = 'dump-messages traces --remove --file @traces';
    expect(await ends(65, dump)).toMatch(/message 3 cannot be loaded again: .*x-exception-stacktrace/s);
    await ends(0, `${dump} --allow-inexact`);
    const [, advice = ''] = /To continue: (.*)/.exec(await ends(65, 'load-messages @traces --to traces')) ?? [];
    expect(await scene.operator.shell(advice.replace('| rabbitctl', '| "$@"'))).toMatchObject({ code: 0 });
    expect(await scene.drain('traces')).toEqual([0, 1, 7]);
  });

  test('update_policy counts what the broker then deletes', async () => {
    await scene.ask('PUT', 'policies/V/limit', { pattern: '^cut-', definition: { 'max-length': 100_000 } });
    await scene.declare('cut-classic', 'classic');
    await scene.declare('cut-quorum', 'quorum');
    await scene.declare('cut-refusing', 'classic', { 'x-overflow': 'reject-publish' });
    const queues = ['cut-classic', 'cut-quorum', 'cut-refusing'];
    for (const queue of queues) await scene.fill(queue, 500, 100);
    for (const queue of queues) await sampled(queue, 500, 100);
    const counts = () => Promise.all(queues.map((queue) => scene.count(queue)));
    expect(await ends(69, 'update_policy limit --set max-length=50 --dry-run')).toMatch(/450 of 500.*450 of 500/s);
    expect(await ends(0, 'update_policy limit --set max-length-bytes=2GB')).toBe('');
    expect(await ends(0, 'update_policy limit --set message-ttl=1ms')).toBe('');
    const said = await ends(0, 'update_policy limit --set max-length-bytes=10kB --allow-message-loss');
    // A quorum queue of 4.3 counts the properties too.
    const left = 500 - Number(/"cut-quorum".*about (4\d\d) of 500/.exec(said)?.[1]);
    expect(said).toMatch(/"cut-classic".*about 400 of 500/);
    await expect.poll(counts, { timeout: 30_000 }).toEqual([100, left, 500]);
  });

  test('a copy of a virtual host names its shovels and upstreams, and can omit them', async () => {
    const plugins = async (verb: string) =>
      outputOf(verb, await scene.host.run(['rabbitmq-plugins', verb, 'rabbitmq_shovel', 'rabbitmq_federation']));
    await plugins('enable');
    await until('the statistics to list the plugins', async () =>
      JSON.stringify(await scene.ask('GET', 'nodes?columns=enabled_plugins')).includes('shovel'),
    );
    await scene.ask('PUT', 'vhosts/live', { default_queue_type: 'quorum' });
    onTestFinished(async () => {
      await scene.ask('DELETE', 'vhosts/live');
      await plugins('disable');
    });
    const value = { 'src-uri': 'amqp:///live', 'src-queue': 'out', 'dest-uri': 'amqp:///live', 'dest-queue': 'in' };
    await scene.ask('PUT', 'queues/live/out', { durable: true });
    await scene.ask('PUT', 'parameters/shovel/live/ferry', { value });
    await scene.ask('PUT', 'parameters/federation-upstream/live/far', {
      value: { uri: 'amqp://ann:HUSH@localhost/far' },
    });
    await scene.ask('PUT', 'policies/live/fed', { pattern: '^none$', definition: { 'federation-upstream': 'far' } });
    await scene.operator.run('export_definitions', scene.file('live.json'), '--only-vhost', 'live');
    const said = await ends(69, 'import_definitions @live.json --dry-run');
    expect(said).toMatch(/shovel "ferry".*from queue "out" at amqp:\/\/\/live/);
    expect(said).toMatch(/upstream "far".*from amqp:\/\/localhost\/far/);
    expect(await scene.operator.shell(`"$@" ${/To set it: rabbitctl (.*)/.exec(said)?.[1]}`)).toMatchObject({
      code: 0,
    });
    expect(await ends(0, 'import_definitions @live.json --omit-links --verify')).toMatch(
      /^The permissions in .* are not imported.*\n$/,
    );
    expect([await scene.ask('GET', 'parameters/shovel/V'), await scene.count('out')]).toEqual([[], 0]);
  });

  test('AMQP may reach another member than HTTP, but no other cluster', async ({ skip }) => {
    if (lab().hosts.length < 2) skip();
    const other = lab().hosts[1] as LabHost;
    const url = `--amqp-url amqp://${other.address}`;
    await ensureAlone(scene.host, other);
    await toolSays(scene.host, 'eval', 'rabbit_runtime_parameters:clear_global(cluster_name, <<"test">>).');
    const stranger = await scene.operator.runAs(
      { input: '' },
      'load-messages',
      '--exchange',
      'amq.direct',
      ...url.split(' '),
    );
    expect(stranger).toMatchObject({ code: 78, stderr: expect.stringContaining('belongs to the cluster') });
    await ensureCluster(scene.host, other);
    await scene.open();
    await scene.ask('PUT', 'users/team', { password: 'team', tags: 'management' });
    onTestFinished(async () => {
      await scene.ask('DELETE', 'users/team');
    });
    await scene.ask('PUT', 'permissions/V/team', { configure: '', write: '', read: '.*' });
    writeFileSync(scene.file('password'), 'team', { mode: 0o600 });
    await scene.declare('balanced', 'classic');
    await ends(0, `load-messages --to balanced ${url}`, linesOf([1]));
    await ends(0, `dump-messages balanced --file @balanced --username team --password-file @password ${url}`);
    expect(scene.numbersIn('balanced')).toEqual([1]);
  });
});
