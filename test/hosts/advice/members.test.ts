import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { signalBroker } from '../health-faults.ts';
import { members, runningMembers, toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice of health about members and replicas', (lab) => {
  const { run, addVhost, follow, followOnMachine, expectGone } = adviceFollower(lab);
  const host = (index: number) => lab().hosts[index] as LabHost;
  const all = () => lab().hosts.map(({ node }) => node);
  const confirm = true;
  const tooFew = 'too few replicas';
  const declareAlone = (name: string, type: 'quorum' | 'stream') => {
    const size = type === 'quorum' ? 'x-quorum-initial-group-size' : 'x-initial-cluster-size';
    return run('declare_queue', '--vhost=-my shop', '--queue-type', type, '--arguments', `{"${size}":1}`, '--', name);
  };

  test('a quorum queue with one replica', async () => {
    await addVhost('-my shop');
    await declareAlone('orders', 'quorum');
    for (const { node } of [host(1), host(2)]) await follow(`grow ${node} all`, health());
    await expectGone(tooFew, health());
  });

  test('a stream with one replica, whose name looks like an option', async () => {
    await declareAlone('--all', 'stream');
    for (const { node } of [host(1), host(2)]) await follow(`add_replica ${node}`, health());
    await expectGone(tooFew, health());
  });

  test('a queue and a stream with one replica', async () => {
    await declareAlone('invoices', 'quorum');
    await declareAlone('events', 'stream');
    for (const { node } of [host(1), host(2)]) await follow(`add-node --with-replicas ${node}`, health(), { confirm });
    await expectGone(tooFew, health());
  });

  test('a node that is down, and then starts', async () => {
    await host(2).stopBroker();
    await follow('start-node', health());
    expect(await runningMembers(host(0))).toEqual(all());
  });

  test('a broker that hangs', async () => {
    await signalBroker(host(2), 'STOP');
    const report = health('--timeout', '4');
    expect(await followOnMachine('top', report, 'q')).toContain('load average');
    await follow('start-node', report, { before: () => followOnMachine('pkill', report) });
    await expectGone(host(2).node, health());
  });

  test.for(['health', 'add-node'])('a node that was reset, according to %s', async (command) => {
    // Without -n, operations take the members from the first node of the config file.
    const reset = host(command === 'health' ? 0 : 2);
    await reset.reset();
    const report = command === 'health' ? health() : ['add-node', 'plan', reset.node];
    await follow('repair-node', report, { confirm });
    expect(await members(reset)).toEqual(all());
    await expectGone(reset.node, health());
  });

  test('a node that never comes back', async () => {
    await host(2).stopBroker();
    await follow('remove-node', health(), { confirm });
    expect(await members(host(0))).toEqual(all().slice(0, 2));
  });

  test('a node of the config file that is not a member and does not answer', async () => {
    await host(2).reset();
    await host(2).stopBroker();
    await follow(['start-node', `add-node ${host(2).node}`], health(), { confirm });
    expect(await members(host(0))).toEqual(all());
  });

  test('a node of the config file that is alone, and queues that need a third node', async () => {
    const { node } = host(2);
    const leave = () => run('remove-node', node, '--yes').then(() => host(2).reset());
    await leave();
    await follow(`add-node ${node}`, health(), { confirm });
    expect(await members(host(0))).toEqual(all());
    await leave();
    await follow('add-node NODE', health(), { confirm, fill: { NODE: node } });
    expect(await members(host(0))).toEqual(all());
  });

  test('replicas on a former member', async () => {
    await run('add-node', '--with-replicas', '--yes', host(2).node);
    await host(2).stopBroker();
    // Unlike forget_cluster_node, this keeps the node's replicas.
    await toolSays(host(0), 'eval', `rabbit_db_cluster:forget_member('${host(2).node}', false).`);
    await follow('shrink', health());
    for (const stream of ['--all', 'events']) await follow(`delete_replica ${stream}`, health());
    await expectGone(host(2).node, ['list_queues', '--vhost=-my shop', 'name', 'members']);
  });

  test('a former member that still counts the others', async () => {
    await host(2).reset();
    await toolSays(host(2), 'eval', `mnesia_lib:add({schema, disc_copies}, '${host(0).node}').`);
    // It sees no majority of the members that it counts.
    expect(await follow('cluster_status', health(), { code: 69 })).toContain(host(2).node);
    await host(2).stopBroker();
  });

  test('queues without a leader', async () => {
    await host(1).stopBroker();
    expect(await follow('list_queues --all-vhosts name type state members', health())).toMatch(
      new RegExp(`orders.*${host(1).node}`),
    );
  });
});
