import { expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';
import { runningOn, Watched } from './processes.ts';
import { members, toolSays } from './states.ts';

/** Destructive commands. Each test continues from the state that the previous one left. */
withLab('trixie', 'stop, shutdown, wait, force_boot and force_reset', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });

  const on = (host: LabHost, ...argv: readonly string[]) => operator.run('-n', host.node, ...argv);
  const broker = (host: LabHost) => runningOn(host, 'beam.smp');
  const pidFile = ({ node }: LabHost) => `/var/lib/rabbitmq/mnesia/${node}.pid`;

  test('stop stops the runtime; on a stopped node it exits with 69, or 0 with --idempotent', async () => {
    const stopped = await on(second, 'stop', pidFile(second));
    expect(stopped).toMatchObject({ code: 0, stderr: '' });
    expect(stopped.stdout).toContain(`Stopping and halting node ${second.node} (will monitor pid file`);
    expect(await broker(second)).toEqual([]);
    expect(await on(second, 'stop')).toMatchObject({ code: 69 });
    expect(await on(second, 'stop', '--idempotent')).toMatchObject({ code: 0 });
    await second.startBroker();
  });

  test('shutdown returns when the process is gone', async () => {
    const { code, stdout } = await on(second, 'shutdown');
    expect(code).toBe(0);
    expect(stdout).toMatch(/^Shutting down RabbitMQ node \S+ running at PID \d+\n/);
    expect(stdout).toMatch(/successfully shut down\n$/);
    expect(await broker(second)).toEqual([]);
  });

  test('wait follows a node that starts, line by line, until it runs', async () => {
    await second.run(['systemctl', 'stop', 'rabbitmq-server']);
    await second.run(['rm', '-f', pidFile(second)]);
    const waiting = new Watched(operator.start('-n', second.node, 'wait', pidFile(second), '--timeout', '120'));
    await waiting.says('Waiting for pid file');
    await second.startBroker();
    const { code, stdout } = await waiting.ended;
    expect(code).toBe(0);
    expect(stdout).toMatch(/pid is \d+\n/);
    expect(stdout).toContain("Applications 'rabbit_and_plugins' are running");
  });

  test('wait exits with the codes of the node tool', async () => {
    expect(await on(second, 'wait')).toMatchObject({ code: 64 });
    expect(await on(second, 'wait', '--pid', '999999', '-t', '5')).toMatchObject({ code: 69 });
    expect(await on(second, 'wait', '/no/such/file', '-t', '1')).toMatchObject({ code: 75 });
  });

  test('force_boot refuses a running node, and lets a node start without its peer', async () => {
    expect(await on(first, 'force_boot')).toMatchObject({ code: 64 });
    // Without force_boot, the node that stopped last would have to start first.
    await first.stopBroker();
    await second.stopBroker();
    expect(await on(first, 'force_boot')).toMatchObject({ code: 0, stdout: '', stderr: '' });
    await first.startBroker();
    expect(await members(first)).toEqual([first.node, second.node].toSorted());
    await second.startBroker();
  });

  test('force_reset is refused while the application runs, and does not notify the cluster', async () => {
    await toolSays(second, 'add_vhost', 'forgotten');
    expect(await on(second, 'force_reset')).toMatchObject({ code: 64 });
    expect(await on(second, 'stop_app')).toMatchObject({ code: 0 });
    const forced = await on(second, 'force_reset');
    expect(forced).toMatchObject({ code: 0, stdout: `Forcefully resetting node ${second.node} ...\n` });
    expect(await members(first)).toContain(second.node);
    expect(await toolSays(first, 'list_vhosts', '--silent')).toContain('forgotten');
  });
});
