import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { withLab } from '../../lab/with-lab.ts';
import { installedOn } from '../../upgrade-hosts/cluster-of-lab.ts';
import { reportVersion } from '../health-faults.ts';
import { Watched } from '../processes.ts';
import { outputOf } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice about versions, runs and machines', (lab) => {
  const { awaitText, run, start, follow, followOnMachine, expectGone } = adviceFollower(lab);
  const host = (index: number) => lab().hosts[index] as LabHost;
  const sh = async (line: string) => outputOf(line, await host(2).run(['sh', '-ec', line]));
  const doctor = () => ['doctor', host(2).node];
  const confirm = true;

  test('an unfinished upgrade', async () => {
    await publish(lab(), await presentPackages(lab().suite));
    // Simulates a package that was installed without a restart.
    await reportVersion(host(2), '4.0.4');
    await sh('touch /var/lib/dpkg/info/rabbitmq-server.list');
    expect(await follow('rolling-upgrade plan --to', ['rolling-restart', 'plan'])).toContain(host(2).node);
    const erlangAlone = ['rolling-upgrade', 'plan', '--erlang', '27'];
    expect(await follow('rolling-upgrade plan --to --erlang', erlangAlone)).toContain('with Erlang 27');
    await follow('rolling-upgrade --to', health(), { confirm });
    await expectGone('different versions', health());
  });

  test('a deprecated feature that the next series denies', async () => {
    await run('declare_queue', 'transient', '--no-durable');
    const commands = [
      '--install-command',
      'true',
      '--stop-command',
      'true',
      '--start-command',
      'true',
      '--version-command',
      'echo 4.3.6',
    ];
    const upgrade = ['rolling-upgrade', 'plan', '--to', '4.3.6', '--packages', 'command', ...commands];
    expect(await follow('list_deprecated_features --used', upgrade)).toContain('transient_nonexcl_queues');
    await run('delete_queue', 'transient');
  });

  test('different versions of Erlang', async () => {
    const file = '/usr/lib/erlang/releases/*/OTP_VERSION';
    await sh(`sed -i 's/$/.1/' ${file}`);
    await follow('rolling-restart', health(), { confirm, before: () => sh(`sed -i 's/\\.1$//' ${file}`) });
    await expectGone('different versions', health());
  });

  test('a run that was interrupted', async () => {
    const restart = new Watched(start('restart-node', host(2).node, '--yes'));
    await restart.says(/\bstop\b.*\n.*\bstop\b/s);
    restart.child.kill('SIGKILL');
    await restart.ended;
    expect(await follow('restart-node status', health())).toContain(host(2).node);
    await follow('restart-node resume', health(), { confirm });
    await expectGone('restart-node', health());
  });

  test('different packages', async ({ onTestFinished }) => {
    const rewrite = (from: string, to: string) =>
      sh(`sed -i '/^Package: rabbitmq-server$/,/^$/s/^Version: ${from}/Version: ${to}/' /var/lib/dpkg/status`);
    await rewrite(lab().version, '4.0.4');
    onTestFinished(async () => void (await rewrite('4.0.4', lab().version)));
    await awaitText(['doctor'], `rolling-upgrade --to ${lab().version}`);
  });

  test('a cookie that other users can read', async () => {
    await sh('chown root /var/lib/rabbitmq/.erlang.cookie; chmod 644 /var/lib/rabbitmq/.erlang.cookie');
    await followOnMachine(['chown', 'chmod'], doctor());
    await expectGone('.erlang.cookie', doctor());
  });

  test('an interrupted installation', async () => {
    const installed = await installedOn(host(2));
    await sh("sed -i '/^Package: rabbitmq-server$/,/^$/s/ok installed$/ok half-configured/' /var/lib/dpkg/status");
    await followOnMachine(['dpkg', 'apt-get'], doctor());
    expect(await installedOn(host(2))).toBe(installed);
  });

  test('a service that is stopped, and errors in its log', async () => {
    await run('-n', host(2).node, 'eval', 'logger:error("out of carrots").');
    expect(await follow('log_tail', doctor())).toContain('out of carrots');
    await host(2).killBroker();
    expect(await followOnMachine('journalctl', doctor())).toContain('rabbitmq-server');
    expect(await followOnMachine('tail', doctor())).toContain('out of carrots');
    await follow('start-node', doctor());
    await expectGone('✗ service', doctor());
  });
});
