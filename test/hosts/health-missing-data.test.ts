import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { WatchRecord } from '../../src/watch/record.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { closedPort, startBalancer } from './balancer.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { healthRunner } from './health-asked.ts';
import { Operator } from './operator.ts';
import { outputOf, toolSays } from './states.ts';

/** Thresholds that every node, and every queue with two messages, is beyond. */
const strict = '--timeout 60 --memory 0.01 --disk 999999999 --file-descriptors 0.001 --queue-length 1'.split(' ');
const checksOf = (all: readonly { check: string }[]) => [...new Set(all.map(({ check }) => check))];
const including = (...items: readonly unknown[]) => expect.arrayContaining([...items]);
const lengthsIn = ({ queues }: WatchRecord) =>
  Object.fromEntries(queues?.longest.map(({ name, messages }) => [name, messages]) ?? []);

withLab('trixie', 'nothing passes without data', (lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  const health = (...more: readonly string[]) => healthRunner(operator)(...strict, ...more);
  const run = async (line: string, as = operator) => outputOf(line, await as.run(...line.split(' ')));
  const page = () => join(operator.home, 'report.html');

  /** Returns the first record that shows what the test waits for. */
  const watchUntil = (shows: (record: WatchRecord) => unknown, as = operator) =>
    until(`a record with ${shows}`, async () => {
      const records: WatchRecord[] = JSON.parse(
        await run(`watch --for 1s --interval 1 -o json --report ${page()}`, as),
      );
      return records.find((record) => record.queues && record.statistics_time && shows(record));
    });

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });
  beforeAll(async () => {
    await run('add_vhost shop');
    await run(`set_permissions -p shop ${lab().username} .* .* .*`);
    for (const type of ['classic', 'quorum', 'stream']) {
      await run(`-n ${second.node} declare_queue -p shop ${type} --queue-type ${type}`);
      for (const payload of 'ab')
        await run(
          `publish_message -p shop --routing-key ${type} --payload ${payload} --properties {"delivery_mode":2}`,
        );
    }
    await watchUntil((record) => Object.values(lengthsIn(record)).join() === '2,2,2' && !record.gaps);
  });

  async function expectStatisticsOff() {
    await watchUntil((record) => lengthsIn(record).quorum === 2);
    const withTool = await health();
    expect(checksOf(withTool.findings)).toEqual(including('memory', 'disk'));
    expect(withTool.findings).toContainEqual(
      expect.objectContaining({
        check: 'queue-length',
        names: ['classic in shop', 'quorum in shop'],
      }),
    );
    expect(withTool.passed).toEqual(including('listeners', 'partitions', 'leaders'));
    expect(checksOf(withTool.notChecked)).toEqual([
      'file-descriptors',
      'dropped',
      'unconsumed',
      'unaccounted',
      'full',
      'stalled',
      'requeued',
      'hoarded',
      'unroutable',
      'shovels',
      'federation',
      'connection-churn',
      'channel-churn',
      'channel-limit',
    ]);
    const overHttp = await health('--api-only');
    expect(checksOf(overHttp.findings)).toContain('queue-length');
    expect(checksOf(overHttp.notChecked)).toEqual(including('partitions', 'memory', 'disk'));
    expect((await operator.run('health', '--nagios', '--api-only')).stdout).toMatch(
      /not checked: .*memory.*statistics are off/,
    );

    await toolSays(second, 'set_vm_memory_high_watermark', '0.0001');
    const record = await watchUntil(({ alarms }) => alarms.length > 0).finally(() =>
      toolSays(second, 'set_vm_memory_high_watermark', '0.6'),
    );
    expect(lengthsIn(record)).toEqual({ classic: 2, quorum: 2, stream: null });
    expect(record).toMatchObject({
      totals: { messages: null },
      rates: { publish: null },
      gaps: [{ subject: 'statistics' }, { subject: 'partitions' }],
    });
    expect(readFileSync(page(), 'utf8')).toMatch(/Incomplete data.*statistics are off/s);

    expect(await run('generate haproxy')).toMatch(new RegExp(`${first.address}:5672.*${second.address}:5672`, 's'));
    expect(await operator.run('generate', 'client-uris', '--api-only')).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('statistics are off'),
    });
    expect((await operator.run('generate', 'systemd-override')).stderr).toContain('LimitNOFILE was not checked');
  }

  const setOnAll = (application: string, key: string, value: boolean) =>
    toolSays(
      first,
      'eval',
      `rpc:multicall(['${first.node}', '${second.node}'], application, set_env, [${application}, ${key}, ${value}]).`,
    );

  test('as a monitoring user with access to one virtual host', async () => {
    await run(`add_user monitor ${lab().password}`);
    await run('set_user_tags monitor monitoring');
    await run('set_permissions monitor ^$ ^$ ^$');
    const monitor = new Operator(lab(), { hosts: [first, second], api: { username: 'monitor' } });
    onTestFinished(() => monitor.leave());
    const reason = 'the user has no access to the virtual host shop';
    const { notChecked, findings: blind } = await healthRunner(monitor)('--api-only', ...strict);
    expect(checksOf(blind)).toContain('access');
    expect(checksOf(notChecked.filter((one) => one.reason === reason))).toEqual(
      including('leaders', 'queue-length', 'unacknowledged'),
    );
    expect(checksOf(notChecked)).toContain('lock-out');
    expect((await watchUntil(({ gaps }) => gaps, monitor)).gaps).toEqual([{ subject: 'queues', reason }]);
    expect(await run('generate client-uris', monitor)).toContain(second.address);

    await run('set_permissions -p shop monitor ^$ ^$ ^$');
    await run('set_user_tags monitor monitoring policymaker');
    const { findings, passed } = await healthRunner(monitor)('--api-only', ...strict);
    expect(checksOf(findings)).toContain('queue-length');
    expect(passed).toEqual(including('leaders', 'unacknowledged', 'lock-out'));
  });

  test('behind a port-forward, health and doctor pass and name the node that they cannot ask', async () => {
    const url = `http://127.0.0.1:${await closedPort()}`;
    await startBalancer(url, 'tcp', [first], operator.home);
    const api = `api = { url = "${url}", username = "${lab().username}", password_file = "${lab().passwordFile}" }`;
    const configured = new Operator(
      `default = "k"\n[clusters.k]\nnodes = ["${first.node}", "${second.node}"]\n${api}\n`,
    );
    const bare = new Operator('');
    onTestFinished(() => {
      configured.leave();
      bare.leave();
    });
    const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: lab().username, RABBITCTL_PASSWORD: lab().password };
    for (const [as, options] of [
      [configured, {}],
      [bare, { env }],
    ] as const) {
      const ask = (line: string) => as.runAs(options, '--api-only', '--timeout', '60', ...line.split(' '));
      expect(await ask('health --skip quorum,disk,feature-flags,deprecated-features')).toMatchObject({
        code: 0,
        stdout: expect.stringContaining(`${second.node}: it cannot be asked from here`),
      });
      expect(await ask('doctor')).toMatchObject({ code: 0, stdout: expect.stringContaining('own HTTP: not checked') });
    }
  });

  test('with management.disable_stats', async () => {
    await setOnAll('rabbitmq_management', 'disable_management_stats', true);
    await expectStatisticsOff().finally(() => setOnAll('rabbitmq_management', 'disable_management_stats', false));
  });

  test('with a node down', async () => {
    await toolSays(second, 'stop_app');
    const record = await watchUntil((one) => lengthsIn(one).classic === null);
    expect(record.gaps).toContainEqual({ subject: 'totals', reason: expect.stringContaining(second.node) });
    const report = JSON.parse((await operator.run('health', '-o', 'json', '--api-only', '--timeout', '60')).stdout);
    expect(report.totals.messages).toBeNull();
    for (const check of ['memory', 'disk', 'listeners', 'versions'])
      expect(report.not_checked).toContainEqual({ check, node: second.node, reason: 'the node is down' });
    expect(report.not_checked).toContainEqual({
      check: 'queue-length',
      node: null,
      reason: expect.stringContaining('classic in shop'),
    });
    expect((await operator.run('generate', 'haproxy')).stderr).toMatch(new RegExp(`Down now.*${second.node}`));
    expect((await operator.run('generate', 'systemd-override')).stderr).toContain(`${second.node} is down`);
  });

  test.runIf(runsTier('all'))('with management_agent.disable_metrics_collector', async () => {
    // The collector reads this setting when the node boots.
    for (const host of [second, first]) {
      await host.run([
        'sh',
        '-c',
        'echo "management_agent.disable_metrics_collector = true" >> /etc/rabbitmq/rabbitmq.conf',
      ]);
      await host.stopBroker();
      await host.startBroker();
    }
    await expectStatisticsOff();
  });
});
