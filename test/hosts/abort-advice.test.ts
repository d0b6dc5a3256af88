import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.js';
import { withLab } from '../lab/with-lab.js';
import { runAndAct, touchesOf } from '../upgrade-hosts/run-with-fault.js';
import { toldBy, UpgradeOperator } from '../upgrade-hosts/upgrade-operator.js';
import { ensureCluster, outputOf } from './states.js';

const versionFile = '/tmp/installed-version';
const commands = [
  ...['--stop-command', 'sudo systemctl stop rabbitmq-server'],
  ...['--start-command', 'sudo systemctl start rabbitmq-server'],
  ...['--version-command', `cat ${versionFile}`],
];

withLab('trixie', 'abort, when a node cannot be checked', (lab) => {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  const on = async (host: LabHost, script: string) => outputOf(script, await host.run(['sh', '-ec', script]));

  beforeAll(async () => {
    [one, two] = lab().hosts as [LabHost, LabHost];
    await ensureCluster(one, two);
    operator = new UpgradeOperator(lab());
    for (const host of [one, two]) await on(host, `dpkg-query -W -f '\${Version}' rabbitmq-server > ${versionFile}`);
  });
  afterAll(async () => {
    operator?.leave();
    for (const host of [one, two]) await on(host, `rm -f ${versionFile}`);
  });

  test.each([
    ['refuses the login', '/home/ops/.ssh/authorized_keys', []],
    ['refuses sudo', '/etc/sudoers.d/ops', []],
    ['fails the version command', versionFile, commands],
  ])('the advised command ends the run if the machine %s', async (_, file, options) => {
    const restart = (...argv: readonly string[]) => ['-n', one.node, 'rolling-restart', ...argv];
    const selection = ['--nodes', two.node, '--allow-unavailable-queues', ...options];
    await operator.awaitUnblocked(...restart('plan', ...selection));
    const before = await touchesOf(two);
    await runAndAct(operator, restart(...selection, '--yes'), { event: 'state', state: 'gate' }, async (child) =>
      child.kill('SIGKILL'),
    );
    await on(two, `mv ${file} /root/moved`);
    onTestFinished(async () => void (await on(two, `mv /root/moved ${file}`)));

    const refused = await operator.run(...restart('abort', '--yes'));
    const advice = /rabbitctl ([^"\n]*--allow-unreached-node abort)/.exec(refused.stdout + refused.stderr)?.[1];
    expect(advice, toldBy(refused)).toBeDefined();
    const aborted = await operator.run(...(advice?.split(' ') ?? []), '--yes');
    expect(aborted.code, toldBy(aborted)).toBe(76);
    expect(aborted.events.at(-1)).toMatchObject({ outcome: 'aborted', message: expect.stringContaining(two.node) });
    expect(JSON.parse((await operator.run(...restart('status'))).stdout)).toMatchObject({ run: null });
    expect(await touchesOf(two)).toEqual(before);
  });
});
