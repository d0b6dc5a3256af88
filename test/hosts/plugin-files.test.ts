import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';
import { sudoersLines } from './sudoers-lines.ts';

const list = '/etc/rabbitmq/enabled_plugins';
const community = '/usr/lib/rabbitmq/plugins/acme-1.0.0';
const application =
  '{application,acme,[{description,"x"},{vsn,"1.0.0"},{modules,[]},{registered,[]},{applications,[kernel,stdlib,rabbit]}]}.';

withLab('trixie', 'a community plugin, where root owns /etc/rabbitmq', (lab) => {
  let host: LabHost;
  const onHost = async (script: string, input?: string) =>
    outputOf(script, await host.run(['sh', '-ec', script], { input }));
  const allow = (name: string) => onHost('cat > /etc/sudoers.d/deploy', `${sudoersLines.get(name)}\n`);

  async function plugins(...words: string[]) {
    const operator = new Operator(lab(), { hosts: [host], ssh: { user: 'deploy' } });
    return operator.run('-n', host.node, 'plugins', ...words).finally(() => operator.leave());
  }

  beforeAll(async () => {
    host = lab().hosts[0] as LabHost;
    await onHost(
      `cp -a /etc/rabbitmq /etc/rabbitmq.before; chown -R root:rabbitmq /etc/rabbitmq; chmod 2755 /etc/rabbitmq
      useradd -m -s /bin/bash deploy; cp -r /home/ops/.ssh /home/deploy/; chown -R deploy: /home/deploy/.ssh
      echo 'umask 077' > /home/deploy/.bashrc
      mkdir -p ${community}/ebin; cat > ${community}/ebin/acme.app`,
      application,
    );
  });
  afterAll(async () => {
    await onHost(`rm -r /etc/rabbitmq ${community} /etc/sudoers.d/deploy; mv /etc/rabbitmq.before /etc/rabbitmq
      userdel -rf deploy`);
  });

  test('is enabled, listed and disabled with full sudo', async () => {
    await allow('rolling');
    expect(await plugins('enable', 'acme')).toMatchObject({ code: 0, stderr: '' });
    expect(await onHost(`stat -c %U:%a /etc/rabbitmq ${list}`)).toMatch(/^root:2755\nroot:644/);
    expect((await plugins('list', '-E')).stdout).toMatch(/\[E\*\] acme +1\.0\.0/);
    expect(await plugins('disable', 'acme')).toMatchObject({ code: 0, stderr: '' });
    expect(await onHost(`cat ${list}`)).not.toContain('acme');
  });

  test('cannot be enabled with the narrow sudoers line, and the error names the line that works', async () => {
    await allow('plugins');
    const { code, stderr } = await plugins('enable', 'acme');
    expect([code, stderr]).toEqual([65, expect.stringContaining('USER ALL=(ALL) NOPASSWD: ALL')]);
  });

  test.runIf(runsTier('all'))('is set before the first boot without leaving a cookie of root', async () => {
    await allow('rolling');
    await onHost('mv ~rabbitmq/.erlang.cookie /root/cookie');
    onTestFinished(async () => void (await onHost('mv /root/cookie ~rabbitmq/.erlang.cookie')));
    expect(await plugins('set', '--offline', 'acme')).toMatchObject({ code: 0 });
    expect(await onHost(`find ~rabbitmq -name .erlang.cookie -user root; cat ${list}`)).toMatch(/^\[acme\]/);
  });

  test.runIf(runsTier('all'))('is set by rabbitmq if rabbitmq-env.conf moves the list and the plugins', async () => {
    await allow('rolling');
    onTestFinished(async () => void (await onHost('rm -r /srv/mq')));
    await onHost(`install -d -o rabbitmq /srv/mq/other-1.0.0/ebin /srv/mq
      sed s/acme/other/ ${community}/ebin/acme.app > /srv/mq/other-1.0.0/ebin/other.app
      { echo 'ENABLED_PLUGINS_FILE="/srv/mq/list"'; echo PLUGINS_DIR=/srv/mq:$(ls -d /usr/lib/rabbitmq/lib/*/plugins); } >> /etc/rabbitmq/rabbitmq-env.conf`);
    expect(await plugins('set', '--offline', 'other')).toMatchObject({ code: 0 });
    expect(await onHost('stat -c %U /srv/mq/list; cat /srv/mq/list')).toMatch(/^rabbitmq\n\[other\]/);
  });
});
