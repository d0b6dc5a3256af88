import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hangingAdvice } from '../../src/checks/nodes/reach.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import {
  removeSecondBroker,
  second,
  secondFileLimit,
  secondPorts,
  secondStartArgv,
  secondUnit,
  startSecondBroker,
} from '../lab/second-broker.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { expectDone } from '../upgrade-hosts/run-with-fault.ts';
import { withTraffic } from '../upgrade-hosts/traffic-through.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { ensureCluster, runningMembers, toolSays } from './states.ts';

withLab('trixie', 'a second broker on one machine', (lab) => twoBrokers(lab, false));
if (runsTier('all')) withLab('trixie', 'two services on one machine', (lab) => twoBrokers(lab, true));

/** Two members share a machine, and systemd runs one or both. Each operation must affect only the given node. */
function twoBrokers(lab: () => Lab, asService: boolean): void {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  let node: string;

  beforeAll(async () => {
    const [first, other] = lab().hosts;
    if (!first || !other) throw new Error('two hosts are needed');
    [one, two] = [first, other];
    await ensureCluster(one, two);
    node = await startSecondBroker(two, { asService });
    operator = new UpgradeOperator(lab());
    appendFileSync(join(operator.home, 'config.toml'), configEntry(two));
    for (const step of [['stop_app'], ['join_cluster', one.node], ['start_app']]) {
      expect(await second(two, ...step), step.join(' ')).toMatchObject({ code: 0 });
    }
  });
  afterAll(async () => {
    operator?.leave();
    await removeSecondBroker(two);
    await Promise.all(lab().hosts.map((host) => host.reset()));
  });

  const configEntry = (sshHost: LabHost, httpPort: number = secondPorts.management) => `
[clusters.lab.node."${node}"]
api = { url = "http://${two.address}:${httpPort}" }
ssh = { host = "${sshHost.address}" }
`;
  const command = (...argv: readonly string[]) => operator.run('-n', one.node, ...argv);
  /** Returns the process id of each broker on the second host, by its epmd name. */
  const brokers = async (): Promise<Readonly<Record<string, string>>> => {
    const { stdout } = await two.run([
      ...[
        'sh',
        '-c',
        `for pid in $(pgrep -x beam.smp); do echo "$(ls -l /proc/$pid/fd | grep -o 'rabbit[_2]*@' | head -1) $pid"; done`,
      ],
    ]);
    return Object.fromEntries(
      stdout
        .trim()
        .split('\n')
        .filter(Boolean)
        .map((line) => line.split(' ') as [string, string]),
    );
  };

  /** Publishes messages before `work` and expects them afterwards. The HTTP API waits for the queue to confirm. */
  const withConfirmedMessages = async (queue: string, work: () => Promise<void>) => {
    const ask = asAdministrator(lab(), one);
    const messages = ['a', 'b', 'c'].map((payload) => ({ payload }));
    await ask('PUT', `queues/%2F/${queue}`, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    for (const { payload } of messages) {
      const message = { routing_key: queue, payload, payload_encoding: 'string', properties: { delivery_mode: 2 } };
      expect(await ask('POST', 'exchanges/%2F/amq.default/publish', message)).toEqual({ routed: true });
    }
    await work();
    const all = { count: 10, ackmode: 'ack_requeue_false', encoding: 'auto' };
    expect(await ask('POST', `queues/%2F/${queue}/get`, all)).toMatchObject(messages);
  };

  test('restart-node restarts only that node, with the same ports and limit of open files', async () => {
    const before = await brokers();
    await withTraffic({ ...lab(), hosts: [one, two] }, false, async () =>
      expectDone(await command('restart-node', node, '--yes', '--allow-low-capacity')),
    );
    const after = await brokers();
    expect(after['rabbit@']).toBe(before['rabbit@']);
    expect(after['rabbit_2@']).not.toBe(before['rabbit_2@']);
    expect(after['rabbit_2@']).toMatch(/^\d+$/);
    expect((await second(two, 'status')).stdout).toContain(`port: ${secondPorts.amqp}, protocol: amqp`);
    const limits = await two.run(['grep', 'open files', `/proc/${after['rabbit_2@']}/limits`]);
    expect(limits.stdout).toMatch(new RegExp(`files +${secondFileLimit} `));
  });

  test.runIf(!asService)('a broker configured with the wrong machine does not count as stopped', async () => {
    const misplaced = new UpgradeOperator(lab());
    try {
      appendFileSync(join(misplaced.home, 'config.toml'), configEntry(one));
      const stop = ['-n', one.node, 'stop-node', node, '--yes', '--allow-unavailable-queues'];
      const refused = await misplaced.run(...stop);
      expect(refused).toMatchObject({ code: 69, stderr: expect.stringContaining('--stop-command') });
      const ran = await misplaced.run(...stop, '--stop-command', 'sudo rabbitmqctl -n {node} stop');
      expect(ran.code, ran.stderr).toBe(0);
      await until(`${node} to end`, async () => Object.keys(await brokers()).length === 1);
    } finally {
      misplaced.leave();
    }
    const start = JSON.stringify(['sudo', ...secondStartArgv]);
    expect(await command('start-node', node, '--start-command', start)).toMatchObject({ code: 0 });
  });

  test.runIf(!asService)('a broker that only the node tool sees does not count as stopped', async () => {
    const withoutHttp = new Operator(lab(), { hosts: [one], api: { url: 'http://{host}:1' } });
    try {
      appendFileSync(withoutHttp.configFile, configEntry(one, 1));
      const stop = ['stop-node', node, '--yes', '--allow-unavailable-queues'];
      const argv = [...stop, '--stop-command', 'sudo rabbitmqctl -n {node} stop'];
      expect(await withoutHttp.run(...argv)).toMatchObject({ code: 0, stdout: `${node}: stopped\n` });
      expect(Object.keys(await brokers())).toEqual(['rabbit@']);
      expect(await withoutHttp.run(...argv)).toEqual({ code: 0, stdout: `${node}: already stopped\n`, stderr: '' });
    } finally {
      withoutHttp.leave();
    }
    const start = JSON.stringify(['sudo', ...secondStartArgv]);
    expect(await command('start-node', node, '--start-command', start)).toMatchObject({ code: 0 });
  });

  test.runIf(!asService)('a broker that nothing reports on is not called stopped', async () => {
    // No host of the lab has this address.
    const ghost = `rabbit@${one.address.replace(/\d+$/, '250')}`;
    const blind = new Operator(`default = "lab"
[clusters.lab]
nodes = ["${ghost}"]
api = { url = "http://${one.address}:1" }
ssh = { host = "${one.address}", user = "ops", config_file = "${lab().sshConfigFile}" }
`);
    try {
      const commands = ['--stop-command', 'true', '--start-command', 'true', '--version-command', 'echo 4.0.5'];
      const refused = await blind.run('stop-cluster', '--yes', ...commands);
      expect(refused.code, refused.stderr).toBe(69);
      expect((refused.stdout + refused.stderr).replace(/\s+/g, ' ')).toContain('cannot check whether its broker runs');
      const ran = await blind.run('stop-node', ghost, '--yes', '--stop-command', 'touch /tmp/stop-command-ran');
      expect(ran).toMatchObject({ code: 0, stderr: expect.stringContaining('cannot check whether its broker runs') });
      expect(await one.run(['rm', '/tmp/stop-command-ran'])).toMatchObject({ code: 0 });
    } finally {
      blind.leave();
    }
  });

  test('stop-node and start-node leave the other broker running', async () => {
    const before = await brokers();
    expect(await command('stop-node', node, '--yes', '--allow-unavailable-queues')).toMatchObject({ code: 0 });
    expect(await brokers()).toEqual({ 'rabbit@': before['rabbit@'] });
    expect(await command('stop-node', node, '--yes')).toMatchObject({ code: 0 });
    expect(await command('start-node', node)).toMatchObject({ code: 0 });
    expect(await brokers()).toMatchObject({
      'rabbit@': before['rabbit@'],
      'rabbit_2@': expect.stringMatching(/^\d+$/),
    });
  });

  test.runIf(runsTier('all') && !asService)(
    'custom commands start and stop a broker that was killed and has no record',
    async () => {
      const neighbour = { 'rabbit@': (await brokers())['rabbit@'] };
      const [advised = 'false'] = /pkill .*/.exec(hangingAdvice(node)) ?? [];
      expect(await two.run(['sh', '-c', advised])).toMatchObject({ code: 0 });
      await until(`${node} to end`, async () => Object.keys(await brokers()).length === 1);
      expect(await brokers()).toEqual(neighbour);
      await two.run(['rm', '-f', `/var/lib/rabbitctl/brokers/${node}`]);
      expect(await command('start-node', node)).toMatchObject({
        code: 69,
        stderr: expect.stringContaining('--start-command'),
      });
      expect(await command('start-node', node, '--start-command', 'false')).toMatchObject({ code: 69 });
      const start = JSON.stringify(['sudo', ...secondStartArgv]);
      expect(await command('start-node', node, '--start-command', start)).toMatchObject({ code: 0 });
      expect(await second(two, 'list_vhosts')).toMatchObject({ code: 0 });
      const stop = JSON.stringify(['ssh', '-F', lab().sshConfigFile, two.name, 'sudo rabbitmqctl -n {node} stop']);
      const options = ['--stop-command', stop, '--commands-on', 'local', '--allow-unavailable-queues', '--yes'];
      const stopped = await command('stop-node', node, ...options);
      expect(stopped.code, stopped.stderr).toBe(0);
      expect(await brokers()).toEqual(neighbour);
      expect(await command('start-node', node, '--start-command', start)).toMatchObject({ code: 0 });
    },
  );

  test('stop-cluster stops both brokers, and start-cluster starts each the way it ran before', async () => {
    await withConfirmedMessages('outlives-stop', async () => {
      expectDone(await command('stop-cluster', '--yes'));
      expect(await brokers()).toEqual({});
      expectDone(await command('start-cluster', '--yes'));
    });
    expect((await two.run(['systemctl', 'is-active', secondUnit])).code === 0).toBe(asService);
    expect(await runningMembers(one)).toEqual([one.node, two.node, node].toSorted());
    expect((await two.run(['systemctl', 'is-active', 'rabbitmq-server'])).stdout.trim()).toBe('active');
  });

  test('remove-node stops the node and leaves the other broker running', async () => {
    const before = await brokers();
    await withConfirmedMessages('outlives-removal', async () => {
      await operator.awaitUnblocked('-n', one.node, 'remove-node', 'plan', node);
      expectDone(await command('remove-node', node, '--yes'));
    });
    expect(await brokers()).toEqual({ 'rabbit@': before['rabbit@'] });
    expect(await runningMembers(one)).toEqual([one.node, two.node].toSorted());
    expect(await toolSays(one, 'list_global_parameters', '--quiet')).not.toContain('rabbitctl_');
  });
}
