import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

withLab('bookworm', 'the advice about mirrored queues', (lab) => {
  const { run, addVhost, follow, awaitText, expectGone } = adviceFollower(lab);
  const host = (index: number) => lab().hosts[index] as LabHost;

  /** Declares a queue whose mirror lacks its message. */
  const staleQueue = async (name: string) => {
    const ask = asAdministrator(lab(), host(0));
    await addVhost('my shop');
    await ask('PUT', `queues/my%20shop/${name}`, { durable: true });
    const message = { payload: 'x', payload_encoding: 'string', properties: {}, routing_key: name };
    await ask('POST', 'exchanges/my%20shop/amq.default/publish', message);
    await run('set_policy', '-p', 'my shop', name, `^${name}$`, '{"ha-mode":"all","ha-sync-mode":"manual"}');
  };

  test('of health', async () => {
    await staleQueue('orders');
    await run('plugins', 'enable', '--all-nodes', 'rabbitmq_shovel');
    expect(await follow('migrate-queues plan', health())).toContain('orders');
    await follow('sync_queue', health());
    await expectGone('not synchronised', health());
  });

  test('of the preflight', async () => {
    await staleQueue('invoices');
    const restart = ['restart-node', 'plan', host(0).node];
    await follow('sync_queue', restart);
    await expectGone('sync_queue', restart);
  });

  test('of both, for a queue without mirrors', async () => {
    await run('set_policy', 'bare', '^bare$', '{"ha-mode":"all"}');
    await asAdministrator(lab(), host(0))('PUT', 'queues/%2F/bare', { durable: true });
    const dropMirrors = `{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"bare">>)),
      [exit(Mirror, {shutdown, dropped}) || Mirror <- [_, _] = amqqueue:get_slave_pids(Q)].`;
    await until('both mirrors to end', () => toolSays(host(0), 'eval', dropMirrors));
    await awaitText(['restart-node', 'plan', host(0).node], 'adds missing mirrors');
    await awaitText(health(), 'have no mirror: bare');
    await follow('update_policy --set', health(), { fill: { VHOST: '/', POLICY: 'bare' } });
    await expectGone('have no mirror', health());
  });

  test('of the verification after a restart', async () => {
    const fill = { VHOST: "'my shop'", NAME: 'orders' };
    await follow('sync_queue NAME', ['restart-node', host(2).node, '--yes'], { fill, after: 'done' });
    await until('both mirrors to be synchronised', async () => {
      const queue = await asAdministrator(lab(), host(0))('GET', 'queues/my%20shop/orders');
      return (queue as { synchronised_slave_nodes: readonly string[] }).synchronised_slave_nodes.length === 2;
    });
  });
});

withLab('forky', 'the advice about Khepri', (lab) => {
  const { follow } = adviceFollower(lab);

  test('a metadata store that is not initialised', async () => {
    const [host] = lab().hosts as [LabHost];
    // Simulates a booting node that waits for its metadata store.
    await toolSays(host, 'eval', 'persistent_term:put({rabbit_db, node(), initialisation_finished}, false).');
    expect(await follow('metadata_store_status', health())).toContain('leader');
  });
});
