import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { programArgv } from '../helpers/program.ts';
import { type Finished, tryRun } from '../lab/child-process.ts';
import { labUnavailable } from '../lab/debian-packages.ts';
import { type LocalBrokers, startLocalBrokers } from '../lab/local-brokers.ts';
import { until } from '../lab/until.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { localEnvironment } from './operator.ts';

const reason = labUnavailable();
const title = `nodes of one machine${reason ? `: skipped, this machine ${reason}` : ''}`;

/** Each test continues from the state that the previous one left. */
describe.skipIf(reason)(title, () => {
  let brokers: LocalBrokers;
  let home: string;
  const run = (...argv: readonly string[]): Promise<Finished> =>
    tryRun(programArgv(argv), { env: localEnvironment(home), deadline: 200 });
  const ok = async (...argv: readonly string[]): Promise<string> => {
    const ended = await run(...argv);
    expect({ argv, ...ended }).toMatchObject({ argv, code: 0 });
    return ended.stdout;
  };
  const nameOf = (number: number): string => brokers.names[number - 1] ?? '';
  const runningAt = async (node: string): Promise<unknown> =>
    // Right after a start the node tool answers, in a different order.
    (
      JSON.parse(await ok('-n', node, 'cluster_status', '--formatter', 'json')) as { running_nodes: string[] }
    ).running_nodes.toSorted();

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'rabbitctl-local-nodes-'));
    brokers = await startLocalBrokers(3);
    for (const [index, name] of brokers.names.entries()) {
      expect(await brokers.ctl(name, 'add_vhost', `of-node-${index + 1}`)).toMatchObject({ code: 0 });
    }
  });
  afterAll(async () => {
    await brokers?.stop();
    rmSync(home, { recursive: true });
  });

  test('a short name selects that node, not the node on port 15672', async () => {
    for (const number of [1, 2, 3]) {
      expect(await ok('-n', `test_rabbit_${number}`, 'list_vhosts', '--silent')).toBe(`/\nof-node-${number}\n`);
      expect(await runningAt(`test_rabbit_${number}`)).toEqual([nameOf(number)]);
    }
    // Over HTTP alone, the port of an unclustered node is unknown. It must fail, not print the neighbour's answer.
    const only = ['-n', 'test_rabbit_2', '--api-only', 'list_vhosts', '--silent'];
    expect(await run(...only)).toMatchObject({
      code: 69,
      stdout: '',
      stderr: expect.stringContaining(`is answered by ${nameOf(1)}, not by ${nameOf(2)}`),
    });
    expect(await ok('--url', 'http://localhost:15673', ...only)).toBe('/\nof-node-2\n');
  });

  test('the nodes form a cluster without SSH', async () => {
    for (const number of [2, 3]) {
      await ok('-n', `test_rabbit_${number}`, 'stop_app');
      await ok('-n', `test_rabbit_${number}`, 'reset');
      await ok('-n', `test_rabbit_${number}`, 'join_cluster', nameOf(1));
      await ok('-n', `test_rabbit_${number}`, 'start_app');
    }
    expect(await runningAt('test_rabbit_2')).toEqual([...brokers.names]);
  });

  test('in a cluster a node still answers for itself', async () => {
    const version = await ok('-n', 'test_rabbit_2', 'version');
    expect(version).toBe(`${brokers.version}\n`);
    expect(await ok('-n', 'test_rabbit_2', 'status')).toContain(`Status of node ${nameOf(2)} ...`);
    expect(await ok('-n', 'test_rabbit_2', 'list_queues', '--local', '--quiet', 'name')).toBe('');
    const listed = await run('-n', 'test_rabbit_2', 'list_queues', 'name');
    expect(listed).toEqual({
      code: 0,
      stderr: '',
      stdout: 'Timeout: 60.0 seconds ...\nListing queues for vhost / ...\n',
    });
  });

  test('a stopped node is never described by its neighbour', async () => {
    await ok('-n', 'test_rabbit_2', 'stop_app');
    for (const command of ['cluster_status', 'list_queues', 'list_vhosts']) {
      const [ended, theirs, only] = await Promise.all([
        run('-n', 'test_rabbit_2', command),
        brokers.ctl(nameOf(2), command),
        run('-n', 'test_rabbit_2', '--api-only', command),
      ]);
      expect({ command, code: ended.code }).toEqual({ command, code: theirs.code });
      expect(ended.stderr).toMatch(/start_app/);
      expect(ended.stdout).not.toContain('of-node-1');
      expect({ command, ...only }).toMatchObject({ command, code: 69, stdout: '' });
      expect(only.stderr).toContain(nameOf(2));
    }
    await ok('-n', 'test_rabbit_2', 'start_app');
  });

  test('without systemd, restart-node and stop-node affect only the process of the given node', async () => {
    const before = await pidsOf(brokers.names);
    await ok('-n', 'test_rabbit_1', 'restart-node', nameOf(3), '--yes', '--allow-low-capacity');
    const after = await pidsOf(brokers.names);
    expect([after[0], after[1]]).toEqual([before[0], before[1]]);
    expect(after[2]).not.toBe(before[2]);
    expect(await runningAt('test_rabbit_2')).toEqual([...brokers.names]);
    await ok('-n', 'test_rabbit_1', 'stop-node', nameOf(3), '--yes', '--allow-unavailable-queues');
    expect(await runningAt('test_rabbit_1')).toEqual([nameOf(1), nameOf(2)]);
    await ok('-n', 'test_rabbit_1', 'start-node', nameOf(3));
    expect(await runningAt('test_rabbit_1')).toEqual([...brokers.names]);
  });

  const pidsOf = (names: readonly string[]): Promise<readonly string[]> =>
    Promise.all(names.map(async (name) => (await brokers.ctl(name, '--quiet', 'eval', 'os:getpid().')).stdout.trim()));
});

/** Three brokers without services or a config file, each with its own directory. Each test continues the one before. */
describe.skipIf(reason)('whole-cluster operations on the nodes of one machine', () => {
  let brokers: LocalBrokers;
  const broker = { address: '127.0.0.1', username: 'guest', password: 'guest' };
  const ok = async (...argv: readonly string[]): Promise<string> => {
    const env = localEnvironment(brokers.directory);
    const { code, stdout, stderr } = await tryRun(programArgv(['-n', 'test_rabbit_1', ...argv]), {
      env,
      deadline: 1000,
    });
    expect(code, `${argv.join(' ')}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  };
  /** Replicas and statistics lag behind the previous operation. */
  const operate = async (command: string, ...argv: readonly string[]) => {
    await until(`${command} to find no blocker`, () => ok(command, 'plan', ...argv), { seconds: 60, every: 3000 });
    await ok(command, ...argv, '--yes');
  };
  const expectServing = async (...numbers: readonly number[]) => {
    const status = JSON.parse(await ok('cluster_status', '--formatter', 'json'));
    expect(status.running_nodes.toSorted()).toEqual(numbers.map((number) => brokers.names[number - 1]));
    expect(await countMessages(broker, 'kept', { expected: 50, isStream: false })).toBe(50);
  };

  beforeAll(async () => {
    brokers = await startLocalBrokers(3);
  });
  afterAll(() => brokers?.stop());

  test('create-cluster', async () => {
    await operate('create-cluster', 'test_rabbit_1', 'test_rabbit_2');
    await ok('declare_queue', 'kept', '--queue-type', 'quorum');
    await publishAll(broker, 'kept', 50);
    await expectServing(1, 2);
  });

  test('backup --cold, stop-cluster, restore --data and start-cluster', async () => {
    const directory = join(brokers.directory, 'backup');
    await operate('backup', directory, '--cold', '--allow-unavailable-queues');
    expect(readFileSync(join(directory, 'manifest.json'), 'utf8')).toContain(`${brokers.names[1]}/enabled_plugins`);
    await ok('purge_queue', 'kept');
    await operate('stop-cluster');
    await operate('restore', directory, '--data');
    await operate('start-cluster');
    await expectServing(1, 2);
  });

  test('a RAM node with a stream starts after the disc node', async () => {
    for (const step of [['stop_app'], ['change_cluster_node_type', 'ram'], ['start_app']]) {
      expect(await brokers.ctl(brokers.names[1] ?? '', ...step)).toMatchObject({ code: 0 });
    }
    await ok('declare_queue', 'log', '--queue-type', 'stream');
    await publishAll(broker, 'log', 1);
    await operate('stop-cluster');
    expect(await ok('start-cluster', '--yes')).toMatch(/one at a time\s+1\. +test_rabbit_1/);
  });

  test('replace-node', async () => {
    await operate('replace-node', 'test_rabbit_2', 'test_rabbit_3');
    await expectServing(1, 3);
  });

  test('start-node and add-node', async () => {
    await ok('start-node', 'test_rabbit_2');
    await operate('add-node', 'test_rabbit_2', '--with-replicas');
    await expectServing(1, 2, 3);
  });

  test('rolling-restart and rebalance-leaders', async () => {
    await operate('rolling-restart');
    await ok('rebalance-leaders', '--yes');
    await expectServing(1, 2, 3);
  });

  test('operations find a node while its neighbour on the default port is down', async () => {
    await ok('stop-node', 'test_rabbit_1', '--yes', '--allow-unavailable-queues');
    const argv = programArgv(['-n', 'test_rabbit_2', 'rolling-restart', 'status']);
    expect(await tryRun(argv, { env: localEnvironment(brokers.directory) })).toMatchObject({ code: 0 });
    await operate('start-cluster');
  });

  test('drain-node and remove-node', async () => {
    await operate('drain-node', 'test_rabbit_3');
    await operate('remove-node', 'test_rabbit_3');
    await expectServing(1, 2);
  });
});
