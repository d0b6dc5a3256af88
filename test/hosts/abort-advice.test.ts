import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runAndAct, touchesOf } from '../upgrade-hosts/run-with-fault.ts';
import { toldBy, UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { ensureCluster, outputOf } from './states.ts';

const versionFile = '/tmp/installed-version';
/** Only an upgrade runs the version command. The run is killed before it needs the other commands. */
const upgradeOptions = [
  ...['--to', '4.0.99', '--packages', 'command', '--version-command', `cat ${versionFile}`],
  ...['install', 'stop', 'start'].flatMap((name) => [`--${name}-command`, 'false']),
];

withLab('trixie', 'abort, when a node cannot be checked', (lab) => {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  const on = async (host: LabHost, script: string) => outputOf(script, await host.run(['sh', '-ec', script]));

  beforeAll(async () => {
    [one, two] = lab().hosts as [LabHost, LabHost];
    await ensureCluster(one, two);
    operator = new UpgradeOperator(lab());
    for (const host of [one, two]) await on(host, `echo ${lab().version} > ${versionFile}`);
  });
  afterAll(async () => {
    operator?.leave();
    for (const host of [one, two]) await on(host, `rm -f ${versionFile}`);
  });

  test.each([
    ['refuses the login', '/home/ops/.ssh/authorized_keys', 'rolling-restart', []],
    ['refuses sudo', '/etc/sudoers.d/ops', 'rolling-restart', []],
    ['fails the version command', versionFile, 'rolling-upgrade', upgradeOptions],
  ])('the advised command ends the run if the machine %s', async (_, file, command, options) => {
    const line = (...argv: readonly string[]) => ['-n', one.node, command, ...argv];
    const selection = ['--nodes', two.node, '--allow-unavailable-queues', ...options];
    await operator.awaitUnblocked(...line('plan', ...selection));
    const before = await touchesOf(two);
    await runAndAct(operator, line(...selection, '--yes'), { event: 'state', state: 'gate' }, async (child) =>
      child.kill('SIGKILL'),
    );
    await on(two, `mv ${file} /root/moved`);
    onTestFinished(async () => void (await on(two, `mv /root/moved ${file}`)));

    const refused = await operator.run(...line('abort', '--yes'));
    const advice = /rabbitctl ([^"\n]*--allow-unreached-node abort)/.exec(refused.stdout + refused.stderr)?.[1];
    expect(advice, toldBy(refused)).toBeDefined();
    const aborted = await operator.run(...(advice?.split(' ') ?? []), '--yes');
    expect(aborted.code, toldBy(aborted)).toBe(76);
    expect(aborted.events.at(-1)).toMatchObject({ outcome: 'aborted', message: expect.stringContaining(two.node) });
    expect(JSON.parse((await operator.run(...line('status'))).stdout)).toMatchObject({ run: null });
    expect(await touchesOf(two)).toEqual(before);
  });
});
