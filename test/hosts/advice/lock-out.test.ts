import { spawn } from 'node:child_process';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { programArgv } from '../../helpers/program.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { localEnvironment, Operator } from '../operator.ts';
import { Watched } from '../processes.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice of health while a dead run keeps clients out', (lab) => {
  const { run, addVhost, awaitText, follow, expectGone } = adviceFollower(lab, { members: 2 });
  const report = health('--api-only');
  const typing = { confirm: true, seconds: 120 };
  beforeAll(async () => {
    await run('plugins', 'enable', '--all-nodes', 'rabbitmq_shovel');
  });

  /** Kills a migration once it has locked the clients out. `prefix` starts it as if on another machine. */
  async function killMigration(vhost: string, prefix: readonly string[] = []) {
    await addVhost(vhost);
    await run('declare_queue', '-p', vhost, 'orders', '--queue-type', 'classic');
    await run('publish_message', '-p', vhost, '--routing-key', 'orders', '--payload', 'x');
    await until('a plan without blockers', () => run('migrate-queues', 'plan', '-p', vhost));
    const owner = new Operator(lab(), { hosts: lab().hosts.slice(0, 2) });
    onTestFinished(() => owner.leave());
    const env = { ...localEnvironment(owner.home), RABBITCTL_CONFIG: owner.configFile };
    const argv = [...prefix, ...programArgv(['migrate-queues', 'run', '-p', vhost, '--yes'])];
    const started = new Watched(spawn('env', argv, { env }));
    await started.says('lock-out: done');
    started.child.kill('SIGKILL');
    await started.ended;
  }

  test('a killed migration', async () => {
    await killMigration('shop');
    expect(await awaitText([...report, '--nagios'], 'RABBITMQ CRITICAL')).toContain('migrate-queues resume');
    await follow('migrate-queues resume', report, typing);
    await expectGone('keeps all clients out', report);
  });

  test('a migration that was killed on another machine', async () => {
    await killMigration('desk', ['unshare', '--uts', 'sh', '-c', 'hostname desk && exec "$@"', 'sh']);
    await follow('migrate-queues abort --take-over', report, { ...typing, code: 76 });
    await expectGone('keeps all clients out', report);
  });

  test('a migration that has lost its lock', async () => {
    await killMigration('my shop');
    await run('clear_global_parameter', 'rabbitctl_lock');
    await follow('migrate-queues run', report, typing);
    await expectGone('keeps all clients out', report);
  });

  test('a stopped cluster', async () => {
    await run('stop-cluster', '--yes', '--allow-message-loss');
    await follow('start-cluster', health(), typing);
    await expectGone('does not answer', report);
  });
});
