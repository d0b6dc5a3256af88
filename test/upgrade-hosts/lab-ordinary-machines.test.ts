import { afterAll, beforeAll, expect, test } from 'vitest';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { firstHost, killInEach, withKeptMessages } from './all-at-once.ts';
import { abortUpgrade, expectRunning } from './erlang-hosts.ts';
import { pausedIn } from './run-with-fault.ts';
import { shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

// The tests build on each other.
withOwnLab({ suite: '3.13', hosts: 2, prefix: 'ma' }, 'a node with moved data and a long boot', (lab) => {
  let operator: UpgradeOperator;
  const shell = (text: string) => shellOn(firstHost(lab()), text);
  const node = () => firstHost(lab()).node;
  const upgrade = () => ['rolling-upgrade', '--to', '4.2.5', '--nodes', node(), '--yes'];
  const dropIns = '/etc/systemd/system/rabbitmq-server.service.d';

  beforeAll(async () => {
    operator = new UpgradeOperator(lab());
    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    await shell(`systemctl stop rabbitmq-server; mv /var/lib/rabbitmq/mnesia /srv/rabbitmq
      echo MNESIA_BASE=/srv/rabbitmq >>/etc/rabbitmq/rabbitmq-env.conf
      mkdir -p ${dropIns}; printf '[Service]\\nTimeoutStartSec=1\\nTimeoutStartFailureMode=kill\\n' >${dropIns}/short.conf; systemctl daemon-reload`);
  });
  afterAll(() => operator?.leave());

  test('doctor names TimeoutStartSec, and start-node lifts it for one start', async () => {
    await shell('! systemctl start rabbitmq-server');
    expect.soft((await operator.run('doctor', node())).stdout).toMatch(/again and again.*TimeoutStartSec/s);
    const started = await operator.run('start-node', node());
    expect(started).toMatchObject({ code: 0, stderr: expect.stringContaining('TimeoutStartSec') });
    expect(await shell('systemctl show -p TimeoutStartUSec --value rabbitmq-server')).toBe('1s');
  });

  test('an upgrade needs no override, and abort restores the copy', async () => {
    await shell(
      `echo 'ExecStartPre=/bin/sh -c "dpkg-query -W rabbitmq-server | grep -F 3.13.7"' >>${dropIns}/short.conf`,
    );
    await withKeptMessages(lab(), ['classic'], async () => {
      const { hint } = pausedIn(await operator.run(...upgrade()), 'start');
      expect.soft(hint).toContain('/srv/rabbitmq/rabbitctl-copy-');
      await shell(`rm -r /srv/rabbitmq/${node()}/msg_stores`);
      await abortUpgrade(operator);
    });
    expect(await shell('ls -d /srv/rabbitmq/rabbitctl-*')).toMatch(/^\S+\.before-1$/);
  });

  test('without a copy, abort rolls back a node that never started the new version', async () => {
    await shell('echo STREAM_DIR=/var/lib/rabbitmq/streams >>/etc/rabbitmq/rabbitmq-env.conf');
    await withKeptMessages(lab(), ['classic'], async () => {
      const events = await killInEach(operator, [...upgrade(), '--allow-no-way-back'], ['install']);
      expect.soft(events).toContainEqual(expect.objectContaining({ event: 'override', override: 'no-way-back' }));
      await abortUpgrade(operator);
    });
    await expectRunning([firstHost(lab())], '3.13.7', '26.2.5');
  });

  test('a node that systemd restarts again and again is not starting, and shows its reason', async () => {
    await shell(`systemctl stop rabbitmq-server; rm ${dropIns}/short.conf; systemctl daemon-reload
      for wal in /srv/rabbitmq/${node()}/quorum/*/*.wal; do echo damaged-header >$wal; done
      ! systemctl start rabbitmq-server`);
    const retries = async () => Number(await shell('systemctl show -p NRestarts --value rabbitmq-server')) > 1;
    await until('systemd to try again', retries, { seconds: 180, every: 1000 });
    for (const argv of [['health'], ['doctor', node()]]) {
      const { stdout } = await operator.run(...argv);
      expect.soft(stdout).toMatch(/unknown_wal_file_format/);
      expect.soft(stdout).not.toMatch(/is starting|still starting|reductions:|NODENAME/);
    }
  });
});
