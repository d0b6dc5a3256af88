import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { openPorts, rejectOwnPort } from '../../lab/firewall.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { countMessages } from '../../traffic/messages-kept.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Watched } from '../processes.ts';
import { members, outputOf } from '../states.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice about a node that leaves', (lab) => {
  const { run, start, awaitText, follow, expectGone } = adviceFollower(lab, { members: 2, configured: 3 });
  const host = (index: number) => lab().hosts[index] as LabHost;

  test('the link of a federated exchange loses nothing after the advised commands', async () => {
    const [staying, leaving, upstream] = [host(0), host(1), host(2)];
    const { username, password } = lab();
    for (const one of lab().hosts)
      outputOf('enable', await one.run(['rabbitmq-plugins', 'enable', 'rabbitmq_federation']));
    const [here, there] = [asAdministrator(lab(), leaving), asAdministrator(lab(), upstream)];
    await asAdministrator(lab(), staying)('PUT', 'queues/%2F/news', { durable: true });
    await here('POST', 'bindings/%2F/e/amq.fanout/q/news', {});
    const uri = `amqp://${username}:${password}@${upstream.address}`;
    await here('PUT', 'parameters/federation-upstream/%2F/west', { value: { uri } });
    await here('PUT', 'policies/%2F/news', { pattern: '^amq.fanout$', definition: { 'federation-upstream': 'west' } });

    const loss = 'These federated exchanges would lose messages';
    const plan = ['remove-node', 'plan', leaving.node];
    await awaitText(['replace-node', 'plan', leaving.node, upstream.node], loss);
    await follow(['set_cluster_name', 'declare_upstream --resource-cleanup-mode'], plan);
    await expectGone(loss, plan);
    const links = async () => (await leaving.ctl('eval', 'rabbit_federation_status:status().')).stdout;
    await until('the link on the leaving node', async () => (await links()).includes('{status,running}'));

    const removal = new Watched(start('remove-node', leaving.node, '--yes'));
    let sent = 0;
    while (removal.child.exitCode === null && removal.child.signalCode === null) {
      const message = { routing_key: '', properties: {}, payload: String(++sent), payload_encoding: 'string' };
      expect(await there('POST', 'exchanges/%2F/amq.fanout/publish', message)).toEqual({ routed: true });
      await sleep(100);
    }
    const { code, stdout, stderr } = await removal.ended;
    expect(code, stdout + stderr).toBe(0);
    const broker = { address: staying.address, username, password };
    expect(await countMessages(broker, 'news', { expected: sent, isStream: false })).toBe(sent);
  });

  test('a node whose tool cannot reach epmd is not taken for stopped', async ({ onTestFinished }) => {
    const leaving = host(1);
    await leaving.reset();
    for (const step of [['stop_app'], ['join_cluster', host(0).node, '--yes'], ['start_app'], ['stop_app']])
      await run('-n', leaving.node, ...step);
    const killed = new Watched(start('remove-node', leaving.node, '--yes', '--json'));
    await killed.says('"state":');
    killed.child.kill('SIGKILL');
    await killed.ended;
    await rejectOwnPort(leaving, 4369);
    onTestFinished(() => openPorts(leaving.name));
    const { code, stdout, stderr } = await new Watched(start('remove-node', 'resume', '--yes')).ended;
    expect([code, stdout + stderr]).toEqual([75, expect.stringContaining('no epmd answers')]);
    expect(await members(host(0))).toContain(leaving.node);

    const abort = () => new Watched(start('remove-node', 'abort', '--yes')).ended;
    expect(await abort()).toMatchObject({ code: 69, stderr: expect.stringContaining('The run is still open') });
    await openPorts(leaving.name);
    expect(await abort()).toMatchObject({ code: 76 });

    await run('-n', leaving.node, 'stop_app');
    await rejectOwnPort(leaving, 4369);
    await follow('stop-node --allow-unavailable-queues', ['remove-node', 'plan', leaving.node], { confirm: true });
    await run('remove-node', leaving.node, '--yes');
    expect(await members(host(0))).toEqual([host(0).node]);
  });
});
