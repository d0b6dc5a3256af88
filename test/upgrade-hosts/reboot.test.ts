// The short form of restart-options.test.ts: one node, on Debian's layout, whose API is reached through an SSH tunnel.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Operator } from '../hosts/operator.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { shellOn } from './trial-node.ts';

withOwnLab({ suite: 'trixie', hosts: 1, prefix: 'rb' }, 'rolling-restart of one machine', (lab) => {
  test('runs the hook under a hold, replaces rabbitmq.conf and reboots', async ({ onTestFinished }) => {
    const [host] = lab().hosts as [LabHost];
    const operator = new Operator(lab(), { hosts: [host], api: { tunnel: true } });
    onTestFinished(() => operator.leave());
    const file = join(operator.home, 'rabbitmq.conf');
    writeFileSync(file, 'loopback_users = none\nheartbeat = 45\n');
    const describeFile = "stat -c '%U:%G %a' /etc/rabbitmq/rabbitmq.conf";
    const before = await shellOn(host, describeFile);
    const options = ['--put', file, '--skip-trial', '--reboot', '--yes'];
    const restart = (...more: readonly string[]) =>
      operator.runAs({ deadline: 1100 }, 'rolling-restart', ...options, ...more);

    const running = restart(
      '--hook-stopped',
      "sh -c 'apt-mark showhold >/root/held; ! systemctl start rabbitmq-server'",
    );
    await Promise.race([running, host.awaitShutdown().then(() => host.powerOn())]);
    const { code, stdout, stderr } = await running;
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toContain('+ heartbeat = 45');
    expect((await shellOn(host, 'cat /root/held')).split('\n')).toEqual(
      expect.arrayContaining(['erlang-base', 'rabbitmq-server']),
    );
    expect(await shellOn(host, `apt-mark showhold; ${describeFile}`)).toBe(before);
    expect(await shellOn(host, 'cat /var/lib/rabbitctl/restarts/*/*/old')).toBe('loopback_users = none');
    expect(await restart('--if-needed', '--detailed-exit-codes')).toMatchObject({ code: 2 });
  });
});
