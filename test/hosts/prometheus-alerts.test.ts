import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { expect, onTestFinished, test } from 'vitest';
import { thresholds } from '../../src/config/health-thresholds.ts';
import { tryRun } from '../lab/child-process.ts';
import { labUnavailable, unpackedPackage } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { closedPort } from './balancer.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf } from './states.ts';

const program = async (name: string) => join(await unpackedPackage('prometheus'), 'usr/bin', name);

/** Saves the output of `generate prometheus`, and returns it with its path. */
async function generate(operator: Operator, file: string, ...options: readonly string[]) {
  const text = outputOf('generate prometheus', await operator.run('generate', 'prometheus', ...options));
  writeFileSync(join(operator.home, file), text);
  return { text, path: join(operator.home, file) };
}

test.skipIf(labUnavailable())('promtool finds each alert just past its threshold, and not at it', async () => {
  const cluster = 'ä "b" \\ {{';
  const operator = new Operator(`[clusters.${JSON.stringify(cluster)}]\nnodes = ["rabbit@mq1"]\n`);
  onTestFinished(() => operator.leave());
  const { path } = await generate(operator, 'rules.yml', '--alerts', '-C', cluster);
  const labels = `job="rabbitmq", cluster=${JSON.stringify(cluster)}, node="rabbit@mq1"`;
  const queue = ', vhost="/", queue="q"';
  const steady = (name: string, value: number, more = '') => ({
    series: `${name}{${labels}${more}}`,
    values: `${value}+0x40`,
  });
  const rising = (name: string, rate: number) => ({ ...steady(name, 0), values: `0+${rate * 15}x40` });
  const healthy = [steady('up', 1), steady('rabbitmq_resident_memory_limit_bytes', 100)];
  const firing = (input: readonly object[], ...alerts: readonly (readonly [check: string, severity: string])[]) => ({
    ...{ interval: '15s', input_series: input },
    promql_expr_test: [
      {
        ...{ expr: 'count by (check, severity) (ALERTS{alertstate="firing"})', eval_time: '8m' },
        exp_samples: alerts.map(([check, level]) => ({ labels: `{check="${check}", severity="${level}"}`, value: 1 })),
      },
    ],
  });
  const inputs = {
    memory: (value: number) => [steady('rabbitmq_process_resident_memory_bytes', value)],
    disk: (value: number) => [
      steady('rabbitmq_disk_space_available_bytes', (value + 50) * 1e6),
      steady('rabbitmq_disk_space_available_limit_bytes', 50e6),
    ],
    'file-descriptors': (value: number) => [
      steady('rabbitmq_process_open_fds', value * 10),
      steady('rabbitmq_process_max_fds', 1000),
    ],
    'queue-length': (value: number) => [steady('rabbitmq_detailed_queue_messages', value, queue)],
    unacknowledged: (value: number) => [steady('rabbitmq_queue_messages_unacked', value, queue)],
    'connection-churn': (value: number) => [rising('rabbitmq_connections_opened_total', value)],
    'channel-churn': (value: number) => [rising('rabbitmq_channels_opened_total', value)],
  };
  const atThresholds = (Object.keys(inputs) as (keyof typeof inputs)[]).flatMap((check) => {
    const { defaults, worse } = thresholds[check];
    const levels = [[check, 'warning'] as const, [check, 'critical'] as const];
    return defaults.flatMap((limit: number, at: number) => [
      firing([...healthy, ...inputs[check](limit)], ...levels.slice(0, at)),
      firing([...healthy, ...inputs[check](limit + (worse === 'more' ? 1 : -1))], ...levels.slice(0, at + 1)),
    ]);
  });
  const tests = [
    ...atThresholds,
    firing([steady('up', 0)], ['running', 'critical']),
    firing([...healthy, steady('rabbitmq_unreachable_cluster_peers_count', 1)], ['partitions', 'critical']),
    firing([...healthy, steady('rabbitmq_alarms_memory_used_watermark', 1)], ['alarms', 'critical']),
    firing([...healthy, steady('rabbitmq_alarms_free_disk_space_watermark', 1)], ['alarms', 'critical']),
    firing([], ['metrics', 'warning']),
    firing([steady('up', 1)], ['metrics', 'warning']),
    // The sum over all queues is not the length of a queue.
    firing([...healthy, steady('rabbitmq_queues', 9), steady('rabbitmq_queue_messages', 9e6)], ['metrics', 'warning']),
    firing([...healthy, steady('rabbitmq_queues', 9), ...inputs['queue-length'](0)]),
  ];
  const file = join(operator.home, 'tests.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [path], tests }));
  const promtool = await program('promtool');
  for (const words of [
    ['check', 'rules', '--lint-fatal', path],
    ['test', 'rules', file],
  ]) {
    const { code, stdout, stderr } = await tryRun([promtool, ...words]);
    expect(code, stdout + stderr).toBe(0);
  }
});

for (const suite of runsTier('all') ? ['trixie', '3.13', '4.2', 'forky'] : ['trixie'])
  withLab(suite, 'alert rules', (lab) => {
    test('Prometheus finds every metric on a node, and raises the alerts that health reports', () => story(lab()));
  });

/** Thresholds that a node with one unacknowledged message passes. */
const strict = `
[clusters.lab.health]
memory = 0
disk = 1000000000
file_descriptors = 0
queue_length = 0
unacknowledged = 0
connection_churn = 0
channel_churn = 0
`;

async function story(lab: Lab): Promise<void> {
  const host = lab.hosts.at(-1) as LabHost;
  await ensureAlone(host);
  const operator = new Operator(lab, { hosts: [host] });
  onTestFinished(() => operator.leave());
  appendFileSync(operator.configFile, strict);
  const plugin = async (change: string) =>
    void outputOf(change, await operator.run('-n', host.node, 'plugins', change, 'rabbitmq_prometheus'));
  await plugin('enable');
  onTestFinished(() => plugin('disable'));

  const login = { hostname: host.address, username: lab.username, password: lab.password };
  const client = await connect(login);
  onTestFinished(() => client.close());
  const channel = await client.createConfirmChannel();
  await channel.assertQueue('alerts', { exclusive: true, durable: false });
  channel.sendToQueue('alerts', Buffer.from('x'));
  await channel.waitForConfirms();
  await channel.get('alerts');

  const rules = await generate(operator, 'rules.yml', '--alerts', '--interval', '5s');
  const config = await generate(operator, 'prometheus.yml', '--queue-metrics', '--interval', '5s');
  appendFileSync(config.path, 'rule_files: [rules.yml]\nglobal: { evaluation_interval: 2s }\n');
  const address = `127.0.0.1:${await closedPort()}`;
  const options = [`--config.file=${config.path}`, `--storage.tsdb.path=${operator.home}/data`];
  const server = spawn(await program('prometheus'), [...options, `--web.listen-address=${address}`], {
    stdio: 'ignore',
  });
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill();
    await ended;
  });
  const ask = async <T>(path: string) =>
    ((await (await fetch(`http://${address}/api/v1/${path}`)).json()) as { data: T }).data;

  const checks = strict.match(/^\w+(?= =)/gm)?.map((key) => key.replace('_', '-')) ?? [];
  type Alert = Record<'labels' | 'annotations', Record<string, string>>;
  const alerts = await until(
    'an alert for each threshold',
    async () => {
      const churn = await connect(login);
      await churn.createChannel();
      await churn.close();
      const { alerts: found } = await ask<{ alerts: Alert[] }>('alerts');
      const missing = checks.filter((check) => !found.some(({ labels }) => labels.check === check));
      if (missing.length > 0) throw new Error(`missing: ${missing}`);
      return found;
    },
    { seconds: 180, every: 1000 },
  );
  expect(alerts.map(({ annotations }) => annotations.summary)).toEqual(
    expect.arrayContaining([
      'queue alerts in / has 1 unacknowledged messages',
      expect.stringMatching(new RegExp(`^${host.node} uses \\d+ % of its memory limit$`)),
    ]),
  );
  expect(await ask('label/__name__/values')).toEqual(expect.arrayContaining(rules.text.match(/\brabbitmq_\w+/g) ?? []));
  const perObject = await (await fetch(`http://${host.address}:15692/metrics/per-object`)).text();
  expect(perObject).toMatch(/^rabbitmq_queue_messages_unacked\{vhost="\/",queue="alerts"\} 1$/m);

  const { findings } = JSON.parse((await operator.run('health', '--api-only', '-o', 'json')).stdout);
  for (const check of ['memory', 'disk', 'file-descriptors', 'queue-length', 'unacknowledged']) {
    const isCritical = alerts.some(({ labels }) => labels.check === check && labels.severity === 'critical');
    expect(findings).toContainEqual(expect.objectContaining({ check, level: isCritical ? 'critical' : 'warning' }));
  }
}
