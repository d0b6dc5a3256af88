import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { removeSecondBroker, startSecondBroker } from '../../lab/second-broker.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { declareAndPublish } from '../../traffic/declare-again.ts';
import { countMessages } from '../../traffic/messages-kept.ts';
import { members, outputOf, toolSays } from '../states.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice of the preflight about joining and leaving nodes', (lab) => {
  const { run, addVhost, follow, expectGone } = adviceFollower(lab, { members: 2, configured: 3 });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const sh = async (index: number, line: string) => outputOf(line, await host(index).run(['sh', '-ec', line]));
  const joining = () => ['add-node', 'plan', host(2).node];
  const leaving = () => ['remove-node', 'plan', host(1).node];

  test('the broker of the joining node is stopped', async () => {
    await host(2).stopBroker();
    await follow('start-node', joining());
    await expectGone('cannot be listed', joining());
  });

  test('the application of the joining node is stopped', async () => {
    await toolSays(host(2), 'stop_app');
    await follow('start_app', joining());
    await expectGone('cannot be listed', joining());
  });

  test('the joining node lacks plugins', async () => {
    for (const index of [0, 1]) await sh(index, 'rabbitmq-plugins enable rabbitmq_top rabbitmq_tracing');
    await follow('plugins enable', joining());
    await expectGone('lacks plugins', joining());
  });

  test('another broker shares a cookie that must change', async ({ onTestFinished }) => {
    const cookie = '/var/lib/rabbitmq/.erlang.cookie';
    await host(2).stopBroker();
    await sh(2, `printf OTHER > ${cookie}`);
    await host(2).startBroker();
    onTestFinished(async () => {
      await removeSecondBroker(host(2));
      await host(2).reset();
    });
    await startSecondBroker(host(2));
    await follow('stop-node', joining(), { confirm: true });
    await expectGone('the same cookie file', joining());
  });

  test('the leaving node has the only copy of queues', async () => {
    await addVhost('my shop');
    const declare = (name: string, type: string, ...more: string[]) =>
      run('-n', host(1).node, 'declare_queue', '-p', 'my shop', name, '--queue-type', type, ...more);
    await declare('a b', 'classic');
    await declare('orders', 'quorum', '--arguments', '{"x-quorum-initial-group-size":1}');
    await declare('events', 'stream', '--arguments', '{"x-initial-cluster-size":1}');
    await follow('add_member', leaving());
    await follow('add_replica', leaving());
    await follow(['delete_queue', 'declare_queue --queue-type'], leaving());
    await expectGone('--allow-queue-loss', leaving());
    expect(await run('list_queues', '-p', 'my shop', 'name', 'pid')).toContain(`a b\t<${host(0).node}`);
    await run('delete_vhost', 'my shop', '--yes');
  });

  test('a node stops when its peer stops', async () => {
    await run('eval', '--all-nodes', 'application:set_env(rabbit, cluster_partition_handling, pause_minority).');
    const conf = '/etc/rabbitmq/rabbitmq.conf';
    await sh(0, `echo 'cluster_partition_handling = pause_minority' >> ${conf}`);
    const restart = ['restart-node', 'plan', host(1).node];
    await follow('eval --all-nodes', restart, { before: () => sh(0, `sed -i s/pause_minority/ignore/ ${conf}`) });
    expect(await toolSays(host(1), 'eval', 'application:get_env(rabbit, cluster_partition_handling).')).toBe(
      '{ok,ignore}\n',
    );
    await expectGone('cluster_partition_handling', restart);
  });

  test('a RAM node keeps its messages', async () => {
    const { node, address } = host(1);
    for (const step of [['remove-node'], ['start-node'], ['add-node', '--ram']]) await run(...step, node, '--yes');
    const broker = { address, username: lab().username, password: lab().password };
    const types = ['quorum', 'stream'];
    for (const type of types) await declareAndPublish(broker, type, type, 10);
    await until('both replicas of each', () => run(...leaving()), { every: 1000 });
    const upgrade = ['rolling-upgrade', 'plan', '--to', lab().version];
    await follow(['remove-node', 'start-node', 'add-node --with-replicas'], upgrade, { confirm: true });
    await expectGone('RAM node.', upgrade);
    for (const type of types)
      expect(await countMessages(broker, type, { expected: 10, isStream: type === 'stream' })).toBe(10);
  });

  test('the joining node is in another cluster', async () => {
    const report = ['-n', host(2).node, 'add-node', 'plan', host(1).node];
    await follow('remove-node', report, { confirm: true });
    expect(await members(host(0))).toEqual([host(0).node]);
  });

  test('the machine has no such broker', async () => {
    expect(await follow('settings', ['stop-node', `other@${host(0).name}`])).toContain('ssh');
  });
});
