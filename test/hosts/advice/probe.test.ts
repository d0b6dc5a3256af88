import { once } from 'node:events';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { commandLinesIn } from '../../cli/example-words.ts';
import { closePort, openPorts } from '../../lab/firewall.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import type { Found } from '../health-asked.ts';
import { Operator } from '../operator.ts';

interface Trip {
  readonly node: string;
  readonly queue_type: string;
  readonly failed_step: string | null;
  readonly milliseconds: number | null;
}

withLab('trixie', 'health --probe', (lab) => {
  let operator: Operator;
  let hosts: readonly LabHost[];
  let last: LabHost;
  let before: unknown;

  const must = async (...argv: readonly string[]) => {
    const result = await operator.run(...argv);
    expect(result).toMatchObject({ code: 0 });
    return result.stdout;
  };
  const get = async (path: string): Promise<readonly { name: string }[]> => {
    const headers = { authorization: `Basic ${btoa(`${lab().username}:${lab().password}`)}` };
    const answer = await fetch(`http://${hosts[0]?.address}:15672/api/${path}`, { headers });
    return (await answer.json()) as { name: string }[];
  };
  const objects = async () => [
    ...(await get('vhosts?columns=name')),
    ...(await get('queues?disable_stats=true&columns=vhost,name')),
  ];
  const ofProbes = async () => (await objects()).filter(({ name }) => name.startsWith('rabbitctl-probe-'));
  const probe = async (...argv: readonly string[]) => {
    const input = 'secret\n';
    const { code, stdout } = await operator.runAs({ input }, 'health', '--probe', '-o', 'json', ...argv);
    const report = JSON.parse(stdout) as { probe: Trip[]; findings: Found[]; passed: string[] };
    const findings = report.findings.filter(({ check }) => check === 'probe');
    const failures = report.probe.flatMap((trip) =>
      trip.failed_step === null ? [] : `${trip.node} ${trip.queue_type} ${trip.failed_step}`,
    );
    return { code, trips: report.probe, findings, failures, passed: report.passed.includes('probe') };
  };
  const passes = { findings: [], failures: [], passed: true };
  const types = ['classic', 'quorum', 'stream'];

  beforeAll(async () => {
    await lab().reset();
    await lab().formCluster(3);
    hosts = lab().hosts.slice(0, 3);
    last = hosts[2] as LabHost;
    operator = new Operator(lab(), { hosts });
    for (const type of types) await must('declare_queue', `app-${type}`, '--queue-type', type);
    await must('set_policy', 'nothing-fits', '.*', '{"max-length":0,"overflow":"reject-publish"}');
    await must('set_vhost_limits', '{"max-queues":3}');
    before = await objects();
  });
  afterEach(() => Promise.all(hosts.map(({ name }) => openPorts(name))));
  afterAll(async () => {
    operator.leave();
    await lab().reset();
  });

  test("passes through every node for each type, whatever the application's policies and limits", async () => {
    const result = await probe();
    expect(result).toMatchObject(passes);
    expect(result.trips.map(({ node, queue_type }) => `${node} ${queue_type}`)).toEqual(
      hosts.flatMap(({ node }) => types.map((type) => `${node} ${type}`)),
    );
    expect(await objects()).toEqual(before);
  });

  test('probes that overlap do not disturb each other', async () => {
    const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms)).then(() => probe());
    expect(await Promise.all([0, 700, 1400].map(after))).toMatchObject([passes, passes, passes]);
    expect(await ofProbes()).toEqual([]);
  });

  test.each([
    ['SIGKILL', 'its virtual host', /[\da-f]{8}$/],
    ['SIGKILL', 'a stream', /stream$/],
    ['SIGINT', 'a stream', /stream$/],
  ] as const)('nothing stays of a probe that gets %s once it has %s', async (signal, _, name) => {
    const child = operator.start('health', '--probe', '--timeout', '15');
    const ended = once(child, 'exit');
    const path = name.test('stream') ? 'queues' : 'vhosts';
    while (
      child.exitCode === null &&
      !(await get(`${path}?disable_stats=true&columns=name`)).some(
        (one) => one.name.startsWith('rabbitctl-probe-') && name.test(one.name),
      )
    );
    child.kill(signal);
    expect(await ended).toEqual(signal === 'SIGINT' ? [130, null] : [null, signal]);
    if (signal === 'SIGKILL') {
      expect(await ofProbes()).not.toEqual([]);
      expect(await probe()).toMatchObject(passes);
    }
    expect(await ofProbes()).toEqual([]);
  });

  test('a user without permissions fails, and passes after the advice', async () => {
    await must('add_user', 'ci', 'secret');
    await must('set_user_tags', 'ci', 'monitoring');
    await must('set_permissions', 'ci', '', '', '');
    const login = ['--username', 'ci', '--password-stdin'];
    const refused = await probe(...login);
    expect(refused).toMatchObject({ code: 2, passed: false, trips: [] });
    const advised = refused.findings.flatMap(({ advice }) => advice.split('\n')).flatMap(commandLinesIn);
    expect(advised).toHaveLength(2);
    for (const line of advised) await must(...line.map((word) => (word === 'ADMINISTRATOR' ? lab().username : word)));
    expect(await probe(...login)).toMatchObject(passes);
    await must('set_permissions', '-p', 'rabbitctl-probe', 'ci', '.*', '', '.*');
    const { code, failures } = await probe(...login);
    expect({ code, failures }).toEqual({ code: 2, failures: Array(9).fill(expect.stringMatching(/publish$/)) });
    expect(await ofProbes()).toEqual([]);
    await must('delete_vhost', 'rabbitctl-probe');
  });

  test('names an alarm', async () => {
    await last.ctl('set_disk_free_limit', '100000GB');
    try {
      await until('the alarm', async () => (await operator.run('check_alarms')).code !== 0);
      const { code, failures, findings } = await probe();
      expect({ code, failures }).toEqual({ code: 2, failures: Array(9).fill(expect.stringMatching(/publish$/)) });
      expect(findings).toMatchObject(Array(3).fill({ message: expect.stringContaining('an alarm blocks') }));
      expect(await ofProbes()).toEqual([]);
    } finally {
      await last.ctl('set_disk_free_limit', '50MB');
      await until('the end of the alarm', async () => (await operator.run('check_alarms')).code === 0);
    }
  });

  test('names a node whose AMQP port is closed', async () => {
    await closePort(last.name, 5672);
    const failures = types.map((type) => `${last.node} ${type} connect`);
    expect(await probe('--timeout', '12')).toMatchObject({ code: 2, failures, findings: [{ node: last.node }] });
    expect(await ofProbes()).toEqual([]);
  });

  test('names closed stream ports', async () => {
    for (const { name } of hosts) await closePort(name, '6000:6500');
    const { code, failures, findings } = await probe('--timeout', '15');
    expect({ code, failures }).toEqual({ code: 2, failures: Array(3).fill(expect.stringContaining(' stream ')) });
    expect(findings[0]?.advice).toContain('6000 to 6500');
    for (const { name } of hosts) await openPorts(name);
    // The broker may not delete a stream while its replicas try to connect.
    if (findings.some(({ level }) => level === 'warning')) await probe();
    expect(await ofProbes()).toEqual([]);
  });

  test('creates nothing while a node hangs', async () => {
    const signal = (name: string) => last.run(['systemctl', 'kill', `--signal=${name}`, 'rabbitmq-server.service']);
    await signal('STOP');
    const result = await probe('--timeout', '3').finally(() => signal('CONT'));
    expect(result).toMatchObject({ code: 2, passed: false, trips: [], findings: [{ level: 'critical' }] });
    expect(await ofProbes()).toEqual([]);
  });

  test('passes through the other nodes while one is down', async () => {
    await last.stopBroker();
    const result = await probe();
    await last.startBroker();
    const failures = types.map((type) => `${last.node} ${type} connect`);
    expect(result).toMatchObject({ code: 2, failures, findings: [{ node: last.node }] });
    expect(await ofProbes()).toEqual([]);
  });
});
