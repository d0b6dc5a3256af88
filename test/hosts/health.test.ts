import { afterAll, expect, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { isDenied } from '../../src/versions/version-requirements.ts';
import { commandLinesIn } from '../cli/example-words.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { healthRunner, summarize } from './health-asked.ts';
import { clientsOf } from './health-clients.ts';
import { listenWithCertificate, stopVhost } from './health-faults.ts';
import type { Operator } from './operator.ts';
import { outputOf, toolSays } from './states.ts';

withLab('trixie', 'health', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  let health: ReturnType<typeof healthRunner>;
  let clients: Awaited<ReturnType<typeof clientsOf>> | undefined;

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
    health = healthRunner(operator);
  });
  afterAll(async () => {
    await clients?.close();
    await lab().heal();
    await Promise.all([first, second].map((host) => host.run(['rm', '-f', '/usr/local/bin/date'])));
  });

  /** Khepri on two nodes needs both for its majority, and `health` says so. */
  const hasKhepri = () => hasFeature(lab().version, 'khepri_only');

  test('finds nothing in a healthy cluster', async () => {
    await until('the first statistics of both nodes', async () => (await health()).notChecked.length === 0);
    const { code, level, findings, notChecked, passed } = await health('--disk', '1');
    if (hasKhepri()) return expect(findings).toMatchObject(Array(2).fill({ names: ['rabbitmq_metadata'] }));
    expect(findings).toEqual([]);
    expect({ code, level, notChecked, passed }).toMatchObject({ code: 0, level: 'ok', notChecked: [] });
    // The messages of an earlier test file may still cause a note, which is no passed check.
    const mayBeAbsent = ['memory-limit', 'unroutable', 'dropped', 'unconsumed', 'unaccounted', 'full'];
    expect(passed.filter((check) => !mayBeAbsent.includes(check))).toHaveLength(33);
    const { code: nagios, stdout } = await operator.run('health', '--nagios', '--disk', '1');
    expect({ nagios, stdout }).toMatchObject({
      nagios: 0,
      stdout: expect.stringMatching(/^RABBITMQ OK - lab: 2 of 2 /),
    });
  });

  test('advises commands that work as printed', async () => {
    const obey = async (check: string, command: string) => {
      const { findings } = await health('--skip', 'clock,certificates');
      const advice = findings
        .filter((finding) => finding.check === check)
        .flatMap((finding) => finding.advice.split('\n'));
      const [line = []] = advice.flatMap(commandLinesIn).filter((words) => words.includes(command));
      expect({ advice, line }).toMatchObject({ line: expect.arrayContaining([command]) });
      expect(await operator.run(...line)).toMatchObject({ code: 0 });
    };
    const alone = ['--queue-type', 'quorum', '--arguments', '{"x-quorum-initial-group-size":1}'];
    expect(await operator.run('declare_queue', 'alone', ...alone)).toMatchObject({ code: 0 });
    await obey('quorum', 'grow');
    await operator.run('drain', '-n', second.node);
    await obey('maintenance', 'revive');
    if (!hasKhepri()) {
      await second.stopBroker();
      await obey('running', 'start-node');
    }
    const { findings } = await health('--skip', 'clock,certificates,quorum,disk');
    expect(findings).toEqual([]);
    expect(await operator.run('delete_queue', 'alone')).toMatchObject({ code: 0 });
  });

  test('reports each problem with its node and level', async () => {
    clients = await clientsOf(lab(), first);
    const isDeprecated = !isDenied('transient_nonexcl_queues', lab().version);
    await Promise.all([clients.longQueue(), clients.replicatedQueue(), isDeprecated && clients.transientQueue()]);
    await Promise.all([
      memoryAlarm(first),
      littleDisk(second),
      skewClock(second),
      listenWithCertificate(first, ['-days', '4']),
    ]);
    await toolSays(second, 'eval', 'rabbit_networking:stop_tcp_listener(5672).');
    const options = ['--queue-length', '2', '--unacknowledged', '1', '--certificates', '5', '--disk', '40000'];
    const churning = clients.churn();
    const wanted = [
      `critical alarms ${first.node}`,
      `critical certificates ${first.node}`,
      `critical listeners ${second.node}`,
      ...(isDeprecated ? ['warning deprecated-features'] : []),
      'warning queue-length',
      'warning unacknowledged',
      `warning channel-churn ${first.node}`,
      `warning clock ${second.node}`,
      `warning connection-churn ${first.node}`,
      `warning disk ${second.node}`,
      `warning quorum ${first.node}`,
      `warning quorum ${second.node}`,
    ].toSorted();
    const report = await until('the statistics to show every problem', async () => {
      const found = await health(...options, '--connection-churn', '0.1', '--channel-churn', '0.1');
      if (summarize(found.findings).join() === wanted.join()) return found;
      throw new Error(`found ${summarize(found.findings).join('; ')}`);
    });
    await churning.stop();
    expect(report.code).toBe(2);
    expect(report.findings.every(({ advice }) => advice.length > 10)).toBe(true);
    const message = (check: string) => report.findings.find((one) => one.check === check)?.message;
    expect(message('quorum')).toMatch(
      /too few replicas to stay available without this node: (rabbitmq_metadata, )?replicated/,
    );
    expect(message('queue-length')).toContain('long (3)');
    expect(message('clock')).toMatch(/(59|60)(\.\d)? s ahead/);
    expect(message('certificates')).toContain('in 3 days');
    // The broker periodically restarts virtual hosts that are down.
    await until('the virtual host to stay down', async () => {
      await stopVhost(second, 'lame');
      return summarize((await health(...options)).findings).includes(`critical vhosts ${second.node}`);
    });
  });

  test('reports a partition on both sides, and still reports it after the network recovers', async ({ skip }) => {
    skip(hasKhepri(), 'only Mnesia stays partitioned');
    await second.partitionFrom([first]);
    // Without this, the nodes notice the partition only after net_ticktime, and each reconnection attempt takes 7 s.
    const part = 'application:set_env(kernel, net_setuptime, 1), erlang:disconnect_node(hd(nodes())).';
    await Promise.all([first, second].map((host) => toolSays(host, 'eval', part)));
    const apart = [`critical partitions ${first.node}`, `critical partitions ${second.node}`];
    const partitions = async () => summarize((await health()).findings).filter((line) => line.includes('partitions'));
    expect(await partitions()).toEqual(apart);
    await lab().heal();
    await until('the nodes to report the partition', async () => {
      const { partitions: seen } = JSON.parse(await toolSays(first, 'cluster_status', '--formatter', 'json'));
      return JSON.stringify(seen).includes(second.node);
    });
    expect(await partitions()).toContain(`critical partitions ${first.node}`);
  });

  test('reports a stopped node and the queue that lost its majority', async () => {
    await second.stopBroker();
    const { code, findings } = await health(
      '--skip',
      'partitions,alarms,certificates,clock,quorum,deprecated-features,disk',
    );
    expect({ code, found: summarize(findings) }).toEqual({
      code: 2,
      found: [
        'critical leaders',
        ...(hasKhepri() ? [`critical metadata-store ${first.node}`] : []),
        `critical running ${second.node}`,
      ],
    });
    expect(findings.find(({ check }) => check === 'leaders')?.message).toContain('replicated');
    await first.stopBroker();
    const allDown = await health('--skip', 'clock');
    expect(summarize(allDown.findings)).toEqual([`critical reach ${first.node}`, `critical reach ${second.node}`]);
  });
});

const memoryAlarm = (host: LabHost) => toolSays(host, 'set_vm_memory_high_watermark', 'absolute', '1MB');

/** Sets the disk limit 20 GB below the free space. The margin is wide because other processes use the same disk. */
const littleDisk = (host: LabHost) =>
  toolSays(
    host,
    'eval',
    'Free = rabbit_disk_monitor:get_disk_free(), rabbit_disk_monitor:set_disk_free_limit(Free - 20000000000).',
  );

/** Replaces `date` with a script that is 60 s ahead, because a container shares the clock of its machine. */
const skewClock = async (host: LabHost) => {
  const script = '#!/bin/sh\nexec /usr/bin/date -d "+60 seconds" "$@"\n';
  const write = 'cat > /usr/local/bin/date && chmod 755 /usr/local/bin/date';
  outputOf(write, await host.run(['sh', '-c', write], { input: script }));
};
