import { connect } from 'amqplib';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'a replica of a quorum queue that is merely stuck', (lab) => {
  const { run, follow, awaitText, expectGone } = adviceFollower(lab);
  const host = (index: number) => lab().hosts[index] as LabHost;
  const lookUp =
    '{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"orders">>)), {Group, _} = amqqueue:get_pid(Q)';
  const onReplica = (index: number, code: string) =>
    run('-n', host(index).node, 'eval', `${lookUp}, Server = {Group, node()}, ${code}.`);

  async function publish(count: number) {
    const { username, password } = lab();
    const connection = await connect({ hostname: host(0).address, username, password });
    const channel = await connection.createConfirmChannel();
    await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'quorum' } });
    for (let sent = 0; sent < count; sent += 1) channel.sendToQueue('orders', Buffer.from('x'));
    await channel.waitForConfirms();
    await connection.close();
  }
  const awaitMessages = (index: number, count: number) =>
    until(`replica ${index} to have ${count} messages`, async () => {
      const query = '{ok, {_, Count}, _} = ra:local_query(Server, fun rabbit_fifo:query_messages_total/1), Count';
      return (await onReplica(index, query)) === `${count}\n`;
    });

  test('is rebuilt by repair-node, and then has the confirmed messages', async () => {
    await publish(10);
    await awaitMessages(2, 10);
    // As after a deletion and a new declaration that one node has missed. A later term keeps it from taking over.
    await onReplica(2, 'ra:stop_server(quorum_queues, Server)');
    for (const index of [0, 1]) await onReplica(index, 'ra:force_delete_server(quorum_queues, Server)');
    for (const index of [0, 1]) await onReplica(index, 'rabbit_quorum_queue:recover(<<"/">>, [Q]), ok');
    await onReplica(0, 'ra:trigger_election(Server), {ok, _, _} = ra:members(Server), ok');
    for (const index of [1, 0, 1, 0]) await onReplica(index, 'ra:transfer_leadership(Server, Server)');
    await publish(50);
    await onReplica(2, 'ra:restart_server(quorum_queues, Server)');

    await awaitText(health(), 'has replicas that do not follow the leader of their quorum queue: orders');
    await awaitMessages(2, 10);
    expect(await run('repair-node', 'plan', host(2).node)).toContain('Quorum queues that get a new replica on it: 1.');
    await follow(`repair-node ${host(2).node}`, health(), { confirm: true });
    await expectGone('orders', health());
    await publish(1);
    for (const index of [0, 1, 2]) await awaitMessages(index, 51);
  });
});
