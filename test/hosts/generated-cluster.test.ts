import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { programArgv } from '../helpers/program.ts';
import { tryRun } from '../lab/child-process.ts';
import { ComposeEngine, composeUnavailable, imageSeries } from '../lab/compose-engine.ts';
import { reportToStderr } from '../lab/report.ts';
import { runsTier } from '../runner/tiers.ts';
import { localEnvironment, Operator } from './operator.ts';
import { outputOf } from './states.ts';

const queue = (name: string, type: string) => ({
  name,
  vhost: 'shop',
  durable: true,
  auto_delete: false,
  arguments: { 'x-queue-type': type },
});
const definitions = {
  users: [{ name: 'former', tags: [], password_hash: '' }],
  vhosts: [{ name: 'shop' }],
  queues: [queue('audit', 'stream'), queue('orders', 'quorum')],
  bindings: [
    {
      vhost: 'shop',
      source: 'amq.topic',
      destination: 'orders',
      destination_type: 'queue',
      routing_key: '#',
      arguments: {},
    },
  ],
};

const reason = composeUnavailable();
const poll = { timeout: 300_000, interval: 3000 };

describe.skipIf(reason)(`the cluster of generate compose${reason ? `: skipped, this machine ${reason}` : ''}`, () => {
  let engine: ComposeEngine;
  let operator: Operator;
  const path = (file: string) => join(operator.home, 'project', file);
  const argvOf = (argv: readonly string[]) => [
    ...engine.prefix,
    ...programArgv(['--config', path('rabbitctl.toml'), ...argv]),
  ];
  const rabbitctl = (...argv: readonly string[]) => tryRun(argvOf(argv), { env: localEnvironment(operator.home) });
  const answer = async (...argv: readonly string[]) => outputOf(argv.join(' '), await rabbitctl(...argv));
  const compose = async (...argv: readonly string[]) =>
    outputOf('compose', await engine.docker('compose', '-f', path('compose.yaml'), ...argv));
  const becomesHealthy = () =>
    vi.waitFor(
      async () =>
        expect(await answer('health', '--skip', 'disk')).toMatch(/^mq: ok, 3 of 3 nodes run(, \d+ notes?)?\n/),
      poll,
    );
  const runningPlugins = () => answer('-n', 'mq1', 'plugins', 'list', '--enabled');

  beforeAll(async () => {
    engine = await ComposeEngine.start(reportToStderr);
    operator = new Operator('');
    const file = join(operator.home, 'definitions.json');
    writeFileSync(file, JSON.stringify(definitions));
    const options = ['--version', imageSeries, '--definitions', file];
    outputOf('generate', await operator.run('generate', 'compose', path('.'), ...options));
    await compose('up', '-d');
    await engine.awaitBrokers(['mq1', 'mq2', 'mq3']);
    await becomesHealthy();
  });
  afterAll(async () => {
    await engine?.end();
    operator?.leave();
  });

  test('imports the definitions with replicas on all nodes, and passes its health check', async () => {
    const members = expect.arrayContaining(['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3']);
    const list = ['list_queues', '-p', 'shop', 'name', 'members', '--sort', 'name', '-o', 'json'];
    await expect
      .poll(async () => JSON.parse(await answer(...list)), poll)
      .toMatchObject([
        { name: 'audit', members },
        { name: 'orders', members },
      ]);
    expect(await answer('list_bindings', '-p', 'shop')).toMatch(/amq\.topic\texchange\torders/);
    // Without systemd, Podman does not schedule health checks.
    expect(await engine.docker('healthcheck', 'run', 'mq2')).toMatchObject({ code: 0 });
  });

  test('a restart does not import a deleted user again', async () => {
    await answer('delete_user', 'former');
    await compose('restart', 'mq3');
    await becomesHealthy();
    expect(await answer('list_users')).not.toContain('former');
  });

  test('doctor finds no fault and warns of nothing', async () => {
    const report = await answer('doctor');
    expect(report.match(/✓ service: running in its container/g)).toHaveLength(3);
    expect(report).not.toMatch(/^ +[!✗] (?!disk)/m);
  });

  test('a plugin can be enabled', async () => {
    await answer('-n', 'mq1', 'plugins', 'enable', 'rabbitmq_random_exchange');
    expect(await runningPlugins()).toMatch(/\[E\*\] rabbitmq_random_exchange /);
  });

  test.runIf(runsTier('all'))('a new container keeps the plugin, until the file of the project is edited', async () => {
    await compose('up', '-d', '--force-recreate', 'mq1');
    await becomesHealthy();
    expect(await runningPlugins()).toMatch(/\[E\*\] rabbitmq_random_exchange /);
    const file = path('enabled_plugins');
    writeFileSync(file, readFileSync(file, 'utf8').replace(']', ',rabbitmq_top]'));
    await compose('restart', 'mq1');
    await becomesHealthy();
    const plugins = await runningPlugins();
    expect(plugins).toMatch(/\[E\*\] rabbitmq_top /);
    expect(plugins).not.toContain('rabbitmq_random_exchange');
  });

  test.runIf(runsTier('all'))(
    'recovers after all nodes are killed, and health --every reports each state',
    async ({ onTestFinished }) => {
      const checks = ['--skip', 'disk', '-p', 'shop', '--queues', 'orders'];
      const [program = '', ...words] = argvOf(['--api-only', 'health', '--every', '3s', ...checks]);
      const monitor = spawn(program, words, { env: localEnvironment(operator.home) });
      onTestFinished(() => void monitor.kill());
      let printed = '';
      for (const stream of [monitor.stdout, monitor.stderr]) stream.on('data', (chunk) => (printed += chunk));
      const sees = async (text: string, after?: () => Promise<unknown>) => {
        printed = '';
        await after?.();
        await expect.poll(() => printed, poll).toContain(text);
      };
      const kill = (...names: readonly string[]) => engine.docker('stop', '--time', '0', ...names);
      await sees(' ok ');
      await sees('rabbit@mq1: is down', () => kill('mq1'));
      expect(await rabbitctl('-n', 'mq1', 'eval', 'node().')).toMatchObject({ code: 69 });
      await sees('critical  reach', () => kill('mq2', 'mq3'));
      await sees(' ok ', () => compose('start'));
      monitor.kill('SIGINT');
      expect(await once(monitor, 'exit')).toEqual([130, null]);
    },
  );
});
