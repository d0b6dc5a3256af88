import { connect } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { clusterOfTwo } from '../hosts/cluster-of-two.ts';
import { type Found, healthRunner, summarize } from '../hosts/health-asked.ts';
import { addLateFlag, listenWithCertificate, reportVersion, signalBroker } from '../hosts/health-faults.ts';
import { managementPlugin } from '../hosts/management-port.ts';
import type { Operator } from '../hosts/operator.ts';
import { onSmallDisk } from '../hosts/small-disk.ts';
import { outputOf, toolSays } from '../hosts/states.ts';
import { closePort, openPorts } from '../lab/firewall.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';

withLab('trixie', 'health with faults in nodes and machines', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  let health: ReturnType<typeof healthRunner>;
  const undo: (() => Promise<unknown>)[] = [];

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
    health = healthRunner(operator);
  });
  afterEach(async () => {
    for (const step of undo.splice(0).toReversed()) await step();
  });

  const quiet = ['--skip', 'clock,disk'];
  const skip = (names: string) => ['--skip', `clock,disk,${names}`];
  const adviceOf = (findings: readonly Found[]) => findings[0]?.advice;

  test('distinguishes suspended listeners from a drained node', async () => {
    await toolSays(second, 'eval', 'rabbit_maintenance:suspend_all_client_listeners().');
    const { findings } = await health(...quiet);
    expect(summarize(findings)).toEqual([`critical reach ${second.node}`]);
    expect(adviceOf(findings)).toContain(`rabbitctl -n ${second.node} resume_listeners`);
    outputOf('drain', await second.tool('rabbitmq-upgrade', ['drain']));
    const drained = await health(...quiet);
    expect({ code: drained.code, found: summarize(drained.findings) }).toEqual({
      code: 1,
      found: [`warning maintenance ${second.node}`],
    });
    outputOf('revive', await second.tool('rabbitmq-upgrade', ['revive']));
    expect((await health(...quiet)).findings).toEqual([]);
  });

  test('reports a running node behind a blocked port', async () => {
    undo.push(() => openPorts(second.name));
    await closePort(second.name, 15672);
    const { findings } = await health(...quiet, '--timeout', '3');
    expect(summarize(findings)).toEqual([`critical reach ${second.node}`]);
    expect(findings[0]?.message).toContain('is running according to its peers, but does not answer: no connection');
    expect(adviceOf(findings)).toContain('firewall');
  });

  test('reports a frozen broker, not the peer that waits for it', async () => {
    undo.push(() => signalBroker(second, 'CONT'));
    await signalBroker(second, 'STOP');
    const { code, findings, notChecked } = await health(...quiet, '--timeout', '4');
    expect({ code, found: summarize(findings) }).toEqual({ code: 2, found: [`critical reach ${second.node}`] });
    expect(findings[0]?.message).toContain(
      `hangs: its port accepts connections but does not answer, and ${first.node}`,
    );
    expect(notChecked.filter(({ check }) => check === 'reach')).toMatchObject([{ node: first.node }]);
  });

  test('reports an expired certificate, a disabled feature flag, low memory and mixed versions', async () => {
    await until('the frozen broker to recover', async () => (await health(...quiet)).findings.length === 0);
    await listenWithCertificate(second, ['-not_before', '20240101000000Z', '-not_after', '20240102000000Z'], false);
    await addLateFlag([first, second]);
    await reportVersion(second, '4.0.9');
    const { findings } = await health(...quiet, '--memory', '0.1');
    expect(summarize(findings)).toEqual([
      `critical certificates ${second.node}`,
      `warning memory ${first.node}`,
      `warning memory ${second.node}`,
      'warning versions',
    ]);
    const says = (check: string) => findings.find((one) => one.check === check)?.message;
    expect(says('certificates')).toContain('expired on 2024-01-02');
    expect(says('versions')).toContain(`4.0.9 on ${second.node}`);
    await reportVersion(second, lab().version);
    // health skips the feature flags while versions differ.
    const off = (await health(...quiet)).findings.find(({ check }) => check === 'feature-flags');
    expect(off).toMatchObject({ level: 'warning', message: expect.stringContaining('late_flag') });
  });

  test('reports a partition on both nodes if one cookie changes', async () => {
    const part = 'erlang:set_cookie(node(), other), [erlang:disconnect_node(Node) || Node <- nodes()].';
    await toolSays(second, 'eval', part);
    const { findings } = await health(...skip('certificates,feature-flags,quorum'));
    expect(summarize(findings)).toEqual([`critical partitions ${first.node}`, `critical partitions ${second.node}`]);
    expect(adviceOf(findings)).toContain('cookie');
  });

  test('reports a node that is short of file descriptors', async () => {
    const settings = '/etc/systemd/system/rabbitmq-server.service.d';
    const restart = 'systemctl daemon-reload && systemctl restart rabbitmq-server';
    const limit = async (line: string) => {
      outputOf(line, await second.run(['sh', '-c', `${line} && ${restart}`]));
      await second.awaitBroker();
    };
    undo.push(() => limit(`rm ${settings}/few.conf`));
    await limit(`mkdir -p ${settings} && printf '[Service]\nLimitNOFILE=400\n' > ${settings}/few.conf`);
    const sockets = Array.from({ length: 340 }, () => connect(5672, second.address).on('error', () => {}));
    const found = await until('the statistics to show the sockets', async () => {
      const { findings } = await health(...skip('certificates,feature-flags,quorum,partitions'));
      return findings.length > 0 && findings;
    });
    for (const socket of sockets) socket.destroy();
    expect(summarize(found)).toEqual([expect.stringMatching(`^(warning|critical) file-descriptors ${second.node}$`)]);
    expect(found[0]?.message).toMatch(/uses (8[5-9]|9\d|100) % of its file descriptors/);
  });

  test('reports a full disk and a disabled management plugin', async () => {
    // The restart restores the old cookie, version and listeners.
    undo.push(await onSmallDisk(second));
    const full = await until('the disk alarm', async () => {
      const { findings } = await health('--skip', 'clock,feature-flags,quorum,partitions');
      return findings.some(({ check }) => check === 'alarms') && findings;
    });
    expect(summarize(full)).toEqual([`critical alarms ${second.node}`]);
    await managementPlugin(second, 'disable');
    const off = await until('the peer to report the disabled plugin', async () => {
      const { findings } = await health(...skip('alarms,feature-flags,quorum,partitions'));
      return findings.some(({ level }) => level === 'warning') && findings;
    });
    expect(summarize(off)).toEqual([`warning reach ${second.node}`]);
  });

  test('reports a reset node that its peers still list', async () => {
    await second.reset();
    const { findings } = await health(...quiet);
    expect(summarize(findings)).toEqual([`critical members ${second.node}`]);
  });
});
