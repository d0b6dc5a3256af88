import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { programArgv } from '../../helpers/program.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { clientsOf } from '../health-clients.ts';
import { reportVersion } from '../health-faults.ts';
import { localEnvironment, Operator } from '../operator.ts';
import { Watched } from '../processes.ts';
import { runningMembers } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice about restarts and upgrades', (lab) => {
  const { run, awaitText, follow, expectGone } = adviceFollower(lab, { members: 2 });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const restart = (...options: string[]) => ['restart-node', host(1).node, '--allow-unavailable-queues', ...options];
  const confirm = true;

  test('a user without the administrator tag', async () => {
    await run('add_user', 'monitor', lab().password);
    await run('set_user_tags', 'monitor', 'monitoring');
    const report = ['restart-node', 'plan', host(1).node, '--username=monitor', '--password-file', lab().passwordFile];
    await follow('set_user_tags --username', report, { fill: { ADMINISTRATOR: lab().username } });
    await expectGone('needs the tag', report);
  });

  test('fewer messages after a restart', async () => {
    const ask = asAdministrator(lab(), host(1));
    await ask('PUT', 'queues/%2F/transient', { durable: true });
    const message = { payload: 'x', payload_encoding: 'string', properties: {}, routing_key: 'transient' };
    await ask('POST', 'exchanges/%2F/amq.default/publish', message);
    await until('the totals to count the message', async () => {
      const overview = await asAdministrator(lab(), host(0))('GET', 'overview');
      return (overview as { queue_totals: { messages?: number } }).queue_totals.messages === 1;
    });
    const listed = await follow('list_queues --all-vhosts name messages', restart('--yes', '--allow-message-loss'), {
      after: 'done',
    });
    expect(listed).toMatch(/^\/\ttransient\t/m);
  });

  test('a queue that was deleted during the run', async () => {
    const hook = ['--hook-on', 'node', '--hook-after', 'sudo rabbitmqctl delete_queue transient'];
    const report = restart(...hook, '--state-timeout', 'verify=4', '--yes');
    await follow('restart-node resume --accept', report, { confirm, after: 'paused' });
    expect(await run('restart-node', 'status')).toContain('No restart-node of lab is in progress');
  });

  test('a run that was interrupted on another machine', async ({ onTestFinished }) => {
    const colleague = new Operator(lab(), { hosts: [host(0), host(1)] });
    onTestFinished(() => colleague.leave());
    const env = { ...localEnvironment(colleague.home), RABBITCTL_CONFIG: colleague.configFile };
    const elsewhere = ['--uts', 'sh', '-c', 'hostname desk && exec "$@"', 'sh', ...programArgv(restart('--yes'))];
    const started = new Watched(spawn('unshare', elsewhere, { env }));
    await started.says('stop: stopping RabbitMQ on');
    started.child.kill('SIGKILL');
    await started.ended;
    await host(1).run(['systemctl', 'stop', 'rabbitmq-server']);
    await follow('restart-node status', ['doctor', host(1).node]);
    await follow('restart-node resume --take-over', health(), { confirm, seconds: 120 });
    expect(await runningMembers(host(0))).toEqual([host(0).node, host(1).node]);
    await expectGone('restart-node', health());
  });

  test('a queue that loses its majority in a rolling upgrade', async () => {
    await publish(lab(), await presentPackages(lab().suite));
    // Simulates a package that was installed without a restart.
    for (const one of [host(0), host(1)]) {
      await reportVersion(one, '4.0.4');
      await one.run(['touch', '/var/lib/dpkg/info/rabbitmq-server.list']);
    }
    await run('declare_queue', 'orders', '--queue-type', 'quorum');
    const report = ['rolling-upgrade', 'plan', '--to', lab().version];
    expect(await follow('rolling-upgrade plan --to --all-at-once', report)).toContain(host(1).node);
    const withErlang = [...report, '--erlang', '27'];
    expect(await follow('rolling-upgrade plan --to --erlang --all-at-once', withErlang)).toContain('with Erlang 27');
  });

  test('messages that remain before an upgrade of all nodes at once', async () => {
    // The upgrade closes the connection of this consumer, which acknowledges nothing.
    await (await clientsOf(lab(), host(0))).longQueue();
    await awaitText(['list_queues', 'name', 'messages', 'consumers'], 'long\t3\t1');
    const upgrade = ['rolling-upgrade', '--to', lab().version, '--all-at-once', '--drain-queues', '--skip-trial'];
    const report = [...upgrade, '--allow-message-loss', '--state-timeout', 'await-empty=1', '--yes'];
    await follow('rolling-upgrade resume --accept', report, { confirm, after: 'paused' });
    expect(await run('cluster_status')).not.toContain('4.0.4');
  });
});
