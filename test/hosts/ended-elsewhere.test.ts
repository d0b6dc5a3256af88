import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { expectDone, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { toldBy, UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { writeConfig } from './config-file.ts';
import { ensureAlone, ensureCluster } from './states.ts';

/** During one restart of a node, a queue is deleted, the terminal closes, and another account finishes the run. */
withLab('trixie', 'a restart that is disturbed', (lab) => {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  let colleague: UpgradeOperator;

  beforeAll(async () => {
    const [first, second] = lab().hosts;
    if (!first || !second) throw new Error('two hosts are needed');
    [one, two] = [first, second];
    await ensureCluster(one, two);
    operator = new UpgradeOperator(lab());
    colleague = new UpgradeOperator(lab());
    await asAdministrator(lab(), one)('PUT', 'queues/%2F/doomed', { durable: true });
  });
  afterAll(() => {
    operator?.leave();
    colleague?.leave();
  });

  const restart = (...argv: readonly string[]) => ['-n', one.node, 'rolling-restart', ...argv];
  const status = async () => JSON.parse((await operator.run(...restart('status'))).stdout) as object;

  test('pauses if a queue disappears, and names the override', async () => {
    const argv = restart('--nodes', two.node, '--allow-unavailable-queues', '--state-timeout', 'verify=12', '--yes');
    const { code, events } = await runAndAct(operator, argv, { event: 'state', state: 'start' }, () =>
      asAdministrator(lab(), one)('DELETE', 'queues/%2F/doomed'),
    );
    const last = { outcome: 'paused', reason: 'verify', message: expect.stringContaining('doomed') };
    expect({ code, last: events.at(-1) }).toMatchObject({ code: 75, last });
    expect(events.at(-1)).toMatchObject({
      hint: expect.stringContaining('rolling-restart resume --accept'),
    });
  });

  test('pauses in a known state if the terminal closes', async () => {
    const argv = restart('resume', '--state-timeout', 'verify=300');
    await runAndAct(operator, argv, { event: 'state', state: 'verify' }, async (child) => child.kill('SIGHUP'));
    expect(await status()).toMatchObject({ standing: 'paused', claim: 'ours', state: 'verify' });
  });

  test('health names the paused run', async () => {
    const { stdout } = await operator.run('-n', one.node, 'health');
    expect(JSON.parse(stdout).run).toMatchObject({ command: 'rolling-restart', standing: 'paused', state: 'verify' });
  });

  test('another cluster of the same name does not see the run', async () => {
    const other = lab().hosts[2] as LabHost;
    await ensureAlone(other);
    const configFile = join(operator.home, 'other.toml');
    writeConfig(configFile, lab(), { hosts: [other] });
    const onOther = (...argv: readonly string[]) => operator.run('--config', configFile, 'rolling-restart', ...argv);
    expect((await onOther('status')).stdout).not.toContain(two.node);
    expect(await onOther('resume')).toMatchObject({ code: 69 });
    expect(await status()).toMatchObject({ standing: 'paused', claim: 'ours' });
  });

  test('status reports the run as over after another account finishes it', async () => {
    expect(await colleague.run(...restart('resume', '--allow-missing-queues'))).toMatchObject({ code: 0 });
    expect(await status()).toMatchObject({ standing: 'over', claim: 'gone', nodes: [{ standing: 'done' }] });
    expect(await operator.run(...restart('resume'))).toMatchObject({ code: 69 });
  });

  const breakSystemctl = (host: LabHost) =>
    host.run(['sh', '-c', 'cd /usr/local/bin; cat >systemctl; chmod 755 systemctl'], {
      input: '#!/bin/sh\necho Failed to connect to bus >&2\nexit 1\n',
    });
  const repair = async () => {
    for (const host of [one, two]) await host.run(['rm', '-f', '/usr/local/bin/systemctl']);
  };

  test('pauses while systemctl does not answer, and finishes afterwards', async ({ onTestFinished }) => {
    onTestFinished(repair);
    const argv = restart('--nodes', two.node, '--allow-unavailable-queues', '--yes');
    await runAndAct(operator, argv, { event: 'state', state: 'drain' }, async (child) => child.kill('SIGKILL'));
    await breakSystemctl(two);
    const paused = await operator.run(...restart('resume', '--yes', '--state-timeout', 'stop=20'));
    expect(paused.code, toldBy(paused)).toBe(75);
    expect(toldBy(paused)).toContain('systemctl does not answer');
    await repair();
    expectDone(await operator.run(...restart('resume', '--yes', '--state-timeout', 'stop=300')));
  });

  test('a silent systemctl is named, and blocks only the runs that stop its node', async ({ onTestFinished }) => {
    onTestFinished(repair);
    await breakSystemctl(two);
    const run = async (...argv: readonly string[]) => {
      const { code, stdout, stderr } = await operator.run('-n', one.node, ...argv);
      expect(stdout + stderr, argv.join(' ')).toContain('systemctl does not answer');
      expect(stdout + stderr, argv.join(' ')).not.toMatch(/not managed by systemd|has no broker/);
      return code;
    };
    await operator.awaitUnblocked(...restart('plan', '--nodes', one.node, '--allow-unavailable-queues'));
    await operator.awaitUnblocked('-n', one.node, 'remove-node', 'plan', two.node, '--allow-queue-loss');
    expect(await operator.run('start-node', two.node)).toMatchObject({ code: 0 });
    expect(await run('restart-node', 'plan', two.node, '--allow-unavailable-queues')).toBe(69);
    expect(await run('stop-cluster', 'plan')).toBe(69);
    expect(await run('stop-node', two.node, '--yes')).toBe(69);
    expect(await run('doctor')).not.toBe(0);
    await one.stopBroker();
    onTestFinished(async () => void (await one.startBroker()));
    expect(await run('start-cluster', 'plan')).toBe(0);
  });

  test('the advised custom commands work while systemctl does not answer', async ({ onTestFinished }) => {
    onTestFinished(repair);
    await breakSystemctl(two);
    // The full path bypasses the broken systemctl.
    const custom = (action: string) => [`--${action}-command`, `sudo -n /usr/bin/systemctl ${action} rabbitmq-server`];
    for (const argv of [
      ['stop-node', two.node, ...custom('stop'), '--allow-unavailable-queues', '--yes'],
      ['start-node', two.node, ...custom('start')],
    ]) {
      const { code, stdout, stderr } = await operator.run(...argv);
      expect(code, stdout + stderr).toBe(0);
      expect(stdout).not.toContain('already');
    }
    const version = ['--version-command', 'sudo -n rabbitmqctl version'];
    const argv = ['--nodes', two.node, '--allow-unavailable-queues', ...custom('stop'), ...custom('start'), ...version];
    await operator.awaitUnblocked(...restart('plan', ...argv));
    expectDone(await operator.run(...restart(...argv, '--yes')));
  });

  test('stop-cluster abort keeps the run open while systemctl does not answer', async ({ onTestFinished }) => {
    onTestFinished(repair);
    const stop = (...argv: readonly string[]) => operator.run('-n', one.node, 'stop-cluster', ...argv);
    const argv = ['-n', one.node, 'stop-cluster', '--yes'];
    await runAndAct(operator, argv, { event: 'state', state: 'prove-down' }, async (child) => child.kill('SIGKILL'));
    await Promise.all([one, two].map(breakSystemctl));
    const { nodes } = JSON.parse((await stop('status')).stdout);
    const stopped = nodes.find(({ service }: { service?: string }) => service !== 'active');
    expect(stopped.problem).toContain('systemctl does not answer');
    const refused = await stop('abort', '--yes');
    expect(refused.code, toldBy(refused)).toBe(69);
    expect(refused.stdout + refused.stderr).toContain('systemctl does not answer');
    const start = await operator.run('start-node', stopped.name);
    expect([start.code, start.stdout + start.stderr]).toEqual([
      69,
      expect.stringMatching(/systemctl does not answer.*--start-command/s),
    ]);
    await repair();
    const aborted = await stop('abort', '--yes');
    expect(aborted.events.at(-1), toldBy(aborted)).toMatchObject({
      outcome: 'aborted',
      message: expect.stringContaining('every node is in service'),
    });
  });
});
