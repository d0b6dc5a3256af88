import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { systemdLauncher } from '../../src/ssh/launcher.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { hasFeature } from '../../src/versions/capabilities.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { expectDone, pausedIn, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { ensureAlone, members, outputOf, runningMembers } from './states.ts';

const custom = (version: string) => [
  ...['--stop-command', 'sudo systemctl stop rabbitmq-server'],
  ...['--start-command', 'sudo systemctl start rabbitmq-server', '--version-command', `echo ${version}`],
];
const confirmed = ['--allow-unavailable-queues', '--yes'];

withLab('trixie', 'a run that stops the node through which it reaches the cluster', (lab) => {
  let [entry, peer] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  const onEntry = async (script: string) => outputOf(script, await entry.run(['sh', '-ec', script]));
  const run = (...argv: string[]) => operator.run('-n', entry.node, ...argv);
  const restart = (...route: string[]) => [...route, 'rolling-restart', '--nodes', entry.node, ...confirmed];

  /** Khepri stores the lock only with a majority. */
  const size = () => (hasFeature(lab().version, 'khepri_only') ? 3 : 2);

  async function killWhileDown(argv: readonly string[], state = 'prove-down') {
    await runAndAct(operator, argv, { event: 'state', state }, async (child) => child.kill('SIGKILL'));
  }

  beforeAll(async () => {
    [entry, peer] = lab().hosts as [LabHost, LabHost];
    // Other files leave states that block a restart.
    await lab().reset();
    await lab().formCluster(size());
    operator = new UpgradeOperator(lab());
    await operator.awaitUnblocked('restart-node', 'plan', entry.node, '--allow-unavailable-queues');
  });
  afterAll(() => operator?.leave());

  test('keeps its lock and resumes with -n and custom commands, beside an unrelated broker', async () => {
    // Only its command line makes this process look like a broker.
    await onEntry('systemd-run --collect --unit=unrelated sh -c "sleep 900; :" beam.smp -s rabbit boot');
    onTestFinished(async () => void (await onEntry('systemctl stop unrelated')));
    await killWhileDown([...restart('-n', entry.node), ...custom(lab().version)]);
    expect(JSON.parse((await run('rolling-restart', 'status')).stdout)).toMatchObject({ claim: 'ours' });
    expect((await run('stop-node', peer.node, '--yes')).stderr).toContain('has locked this cluster');
    expectDone(await run('rolling-restart', 'resume'));
    expect(await runningMembers(peer)).toHaveLength(size());
  });

  test('leaves alone an epmd that a job started, and frees the name of the job', async () => {
    const host = openHost({ host: entry.address, user: 'ops', configFile: lab().sshConfigFile });
    onTestFinished(() => host.close());
    const [launcher, job] = [systemdLauncher(host), 'rabbitctl-test-install'];
    for (const port of ['4371', '4372']) {
      await launcher.begin(job, ['epmd', '-port', port, '-daemon']);
      await until('the job to end', async () => (await launcher.state(job)).state === 'succeeded');
      await until('epmd to answer', async () => (await entry.run(['epmd', '-port', port, '-names'])).code === 0);
    }
    await launcher.clear(job);
    expect(await launcher.state(job)).toEqual({ state: 'absent' });
    expect(await onEntry('epmd -port 4371 -kill; epmd -port 4372 -kill')).toMatch(/Killed\s+Killed/);
  });

  describe.runIf(runsTier('all'))('also', () => {
    // The names of the other members resolve only on the hosts.
    const byUrl = () => ['-C', 'lab', '--tunnel', '--url', `http://${entry.address}:15672`];

    test('finishes with one URL and custom commands', async () => {
      expectDone(await operator.run(...restart(...byUrl()), ...custom(lab().version)));
    });

    test('is aborted with one URL and without the journal', async () => {
      const colleague = new UpgradeOperator(lab());
      onTestFinished(() => colleague.leave());
      await killWhileDown(restart(...byUrl()));
      const { events, stderr } = await colleague.run(...byUrl(), 'rolling-restart', 'abort', '--take-over', '--yes');
      expect(events.at(-1), stderr).toMatchObject({ message: 'the run was aborted; every node is in service' });
    });

    test('drains that node', async () => {
      expectDone(await run('drain-node', entry.node, ...confirmed));
      expect(await run('drain-node', 'status')).toMatchObject({ code: 0 });
      expect(await entry.tool('rabbitmq-upgrade', ['revive'])).toMatchObject({ code: 0 });
    });

    test.each(['restart-node', 'stop-node', 'stop-cluster'])(
      '%s reports that systemd killed the broker',
      async (command) => {
        const folder = '/run/systemd/system/rabbitmq-server.service.d';
        await onEntry(
          `mkdir -p ${folder}; printf '[Service]\\nTimeoutStopSec=20ms\\n' >${folder}/short.conf; systemctl daemon-reload`,
        );
        onTestFinished(async () => {
          await onEntry(`rm ${folder}/short.conf; systemctl daemon-reload`);
          if (command === 'stop-node') await entry.startBroker();
          if (command === 'stop-cluster') expectDone(await run('start-cluster', '--yes'));
        });
        const { code, stdout, stderr } = await run(
          command,
          ...(command === 'stop-cluster' ? ['--yes'] : [entry.node, ...confirmed]),
        );
        expect([code, stdout + stderr]).toEqual([0, expect.stringMatching(/warning.*systemd killed the broker/)]);
      },
    );

    test('runs a local stop command on this machine after a failed start', async () => {
      const ssh = `ssh -F ${lab().sshConfigFile} {host} sudo systemctl`;
      const [stops, mayStart] = [join(operator.home, 'stops'), join(operator.home, 'may-start')];
      const local = [
        ...['--commands-on', 'local', '--stop-command', `sh -c 'echo >>${stops}; ${ssh} stop rabbitmq-server'`],
        ...[
          '--start-command',
          `sh -c 'test -e ${mayStart} && ${ssh} start rabbitmq-server'`,
          ...custom(lab().version).slice(-2),
        ],
      ];
      pausedIn(await run(...restart(), ...local), 'start');
      expect(readFileSync(stops, 'utf8')).toBe('\n\n');
      writeFileSync(mayStart, '');
      expect(await run('rolling-restart', 'abort', '--yes')).toMatchObject({ code: 76 });
    });

    test('removes that node, and resumes after it has left', async () => {
      onTestFinished(() => ensureAlone(entry, peer));
      await killWhileDown(['-n', entry.node, 'remove-node', entry.node, '--allow-queue-loss', '--yes'], 'stop');
      expectDone(await run('remove-node', 'resume'));
      expect(await members(peer)).toEqual([peer.node]);
    });
  });
});
