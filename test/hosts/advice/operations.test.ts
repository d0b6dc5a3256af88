import { connect } from 'amqplib';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice of checks that belong to one operation', (lab) => {
  const { run, addVhost, awaitText, follow, expectGone } = adviceFollower(lab, { members: 2, configured: 3 });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const inShop = ['-p', 'my shop'];
  const confirm = true;
  const migration = ['migrate-queues', 'plan', ...inShop];
  const sharding = (shards: number) => ['declare-sharded-queue', 'plan', 'orders', ...inShop, `--shards=${shards}`];

  test('a sharded queue without its plugin', async () => {
    await addVhost('my shop');
    await follow('plugins enable --all-nodes', sharding(2));
    await run('declare-sharded-queue', 'orders', ...inShop, '--shards=2', '--yes');
  });

  test('a sharded queue that other exchanges route to, and that has too many shards', async () => {
    const bind = (...options: string[]) =>
      run('declare_binding', ...inShop, '--source', 'amq.topic', '--arguments', '{"a":"it\'s"}', ...options);
    await bind('--destination', 'orders', '--destination-type', 'exchange', '--routing-key', 'new #');
    await bind('--destination', 'orders.shard-1');
    const deletion = ['delete-sharded-queue', 'plan', 'orders', ...inShop];
    await follow('delete_binding --source --destination orders --destination-type --routing-key --arguments', deletion);
    await follow('delete_binding --source --destination orders.shard-1 --routing-key --arguments', deletion);
    await follow('delete-sharded-queue run', sharding(1), { confirm });
    await run(...sharding(1));
  });

  test('a deletion that waits for a consumer in vain', async ({ onTestFinished }) => {
    await run('declare-sharded-queue', 'stuck', '--shards=1', '--yes');
    const { username, password } = lab();
    const connection = await connect({ hostname: host(0).address, username, password });
    onTestFinished(() => connection.close());
    const channel = await connection.createConfirmChannel();
    await channel.consume('stuck.shard-1', () => {});
    channel.publish('stuck', 'key', Buffer.from('never acknowledged'));
    await channel.waitForConfirms();
    await awaitText(['delete-sharded-queue', 'plan', 'stuck'], 'waits for its consumers');
    const deletion = ['delete-sharded-queue', 'stuck', '--state-timeout', 'await-empty-shards=1', '--yes'];
    await follow('delete-sharded-queue resume --accept', deletion, { confirm, after: 'paused' });
    expect(await run('list_queues', 'name')).not.toContain('stuck');
  });

  test('a migration that lacks a plugin, permissions, and room for its shovels', async () => {
    await run('declare_queue', ...inShop, 'classic', '--queue-type', 'classic');
    await run('set_vhost_limits', ...inShop, '{"max-queues":1,"max-connections":1}');
    await run('set_permissions', ...inShop, lab().username, '^$', '^$', '^$');
    await follow(['plugins enable --all-nodes', 'set_permissions', 'set_vhost_limits'], migration);
    expect(await run('list_vhost_limits', ...inShop)).toContain('"max-queues":1');
    await run('clear_vhost_limits', ...inShop);
    await run(...migration);
  });

  test('a migration whose speed is not measured, and one into a new virtual host that is open', async () => {
    expect(await follow('migrate-queues plan --measure', migration)).toContain('measured on this cluster');
    const beside = ['migrate-queues', 'run', ...inShop, '--into', 'new shop', '--yes'];
    await follow('plugins enable --all-nodes rabbitmq_federation', beside);
    await run(...beside);
    await follow('migrate-queues abort', beside, { confirm });
    await run('delete_vhost', 'new shop', '--yes');
    await run(...beside);
    await follow('migrate-queues finish', beside, { confirm });
    expect(await run('list_queues', '-p', 'new shop', 'name', 'type')).toContain('classic\tquorum');
    await run('delete_vhost', 'new shop', '--yes');
  });

  test('a migration beside the remains of others, and during an alarm', async () => {
    await run('add_vhost', 'rabbitctl-measure-1');
    await follow('delete_vhost', migration, { confirm });
    await expectGone('rabbitctl-measure-1', migration);
    await run('declare_queue', ...inShop, 'rabbitctl-migrate.left', '--queue-type', 'classic');
    expect(await follow('migrate-queues status', migration)).toContain('No migrate-queues of lab is in progress');
    await run('set_vm_memory_high_watermark', '-n', host(1).node, 'absolute', '1MB');
    expect(await follow('health', migration, { code: 2 })).toContain('memory alarm');
    await run('set_vm_memory_high_watermark', '-n', host(1).node, '0.4');
    await run('delete_vhost', 'my shop', '--yes');
  });

  test('--install on a machine that has a broker', async () => {
    expect(await follow('add-node plan --sync-cookie', ['add-node', 'plan', host(2).node, '--install'])).toContain(
      'Members: 2 → 3',
    );
  });
});
