import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { clientsOf } from '../health-clients.ts';
import { addLateFlag, listenWithCertificate, stopVhost, writeCertificate } from '../health-faults.ts';
import { managementPlugin } from '../management-port.ts';
import { toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice of health about nodes and clients', (lab) => {
  const { run, addVhost, awaitText, follow, expectGone } = adviceFollower(lab, { members: 2 });
  const host = (index: number) => lab().hosts[index] as LabHost;

  test('a memory alarm, and memory near the limit', async () => {
    await toolSays(host(1), 'set_vm_memory_high_watermark', 'absolute', '1MB');
    expect(await follow('memory_breakdown', health())).toContain(host(1).node);
    await follow('set_vm_memory_high_watermark FRACTION', health(), { fill: { FRACTION: '0.4' } });
    await expectGone('memory alarm', health());
    expect(await follow('memory_breakdown', health('--memory', '0.1'))).toContain('other_proc');
  });

  test('a disk alarm', async () => {
    await toolSays(host(1), 'set_disk_free_limit', '900000GB');
    await follow('set_disk_free_limit BYTES', health(), { fill: { BYTES: '50000000' } });
    await expectGone('disk alarm', health());
  });

  test('a certificate that expires soon', async () => {
    await listenWithCertificate(host(1), ['-days', '4']);
    expect(await follow('eval', health())).toBe('ok\n');
    await writeCertificate(host(1), ['-days', '400']);
    await run('-n', host(1).node, 'eval', 'ssl:clear_pem_cache().');
    await expectGone('the certificate', health());
  });

  test('a feature flag that is off', async () => {
    await addLateFlag([host(0), host(1)]);
    await follow('enable_feature_flag', health());
    await expectGone('late_flag', health());
  });

  test('a virtual host that is down', async () => {
    const vhost = "it's $HOME";
    // The broker periodically restarts virtual hosts that are down.
    const printed = await until('the virtual host to stay down', async () => {
      await stopVhost(host(1), vhost);
      return follow(['log_tail', 'restart_vhost'], health(), { seconds: 1 });
    });
    expect(printed).toMatch(/\[error\].*Trying to restart vhost 'it's \$HOME'/s);
    await expectGone('virtual hosts are down', health());
  });

  test('queues that are missing or lack consumers', async () => {
    await addVhost('shop');
    await run('declare_queue', '-p', 'shop', 'orders');
    const orders = (...options: string[]) => health('--queues', 'orders', ...options);
    expect(await follow('list_queues --all-vhosts', orders())).toMatch(/shop\s+orders/);
    expect(await follow('list_vhosts', orders('-p', 'shpo'))).toContain('shop');
    expect(await follow('list_consumers', orders('-p', 'shop', '--min-consumers', '1'))).toContain('shop');
  });

  test('a monitoring user without access to the virtual host', async () => {
    await run('add_user', 'monitor', lab().password);
    await run('set_user_tags', 'monitor', 'monitoring');
    const report = health(
      '--queues',
      'orders',
      '-p',
      'shop',
      '--username',
      'monitor',
      '--password-file',
      lab().passwordFile,
    );
    await follow('set_permissions --username USER', report, { fill: { USER: 'monitor', ADMIN: lab().username } });
    expect(await run('list_permissions', '-p', 'shop')).toContain('monitor');
    await expectGone('cannot list the queues in shop', report);
  });

  test('long queues, unacknowledged messages and churn', async ({ onTestFinished }) => {
    const clients = await clientsOf(lab(), host(0));
    onTestFinished(() => clients.close());
    await clients.longQueue();
    // The statistics show a new consumer later than the length of its queue.
    await awaitText(['list_consumers', '--api-only', 'queue_name', 'prefetch_count'], 'long\t');
    await awaitText(['list_queues', '--api-only', 'name', 'consumers'], 'long\t1');
    expect(await follow('list_consumers --all-vhosts', health('--queue-length', '2'))).toMatch(/^\/\tlong\t/m);
    expect(
      await follow('list_channels name prefetch_count messages_unacknowledged', health('--unacknowledged', '1')),
    ).toMatch(/\t2\t2$/m);
    const churning = clients.churn();
    expect(
      await follow('list_connections --group-clients --sort=-new_connections', health('--connection-churn', '0.1')),
    ).toContain(lab().username);
    expect(
      await follow('list_connections --group-clients --sort=-channels', health('--channel-churn', '0.1')),
    ).toContain(lab().username);
    await churning.stop();
  });

  test('suspended listeners', async () => {
    await toolSays(host(1), 'suspend_listeners');
    await follow('resume_listeners', health());
    await expectGone('does not answer', health());
  });

  test('a drained node', async () => {
    await run('drain', '-n', host(1).node);
    await follow('revive', health());
    await expectGone('maintenance:', health());
  });

  test('a closed port', async () => {
    await toolSays(host(1), 'eval', 'rabbit_networking:stop_tcp_listener(5672).');
    expect(await follow('log_tail', health())).toContain('stopped TCP listener');
  });

  test('a node without the management plugin', async () => {
    await managementPlugin(host(1), 'disable');
    await follow('plugins enable rabbitmq_management', health());
    await expectGone('management plugin', health());
  });

  test('no node answers', async () => {
    await host(1).stopBroker();
    await host(0).stopBroker();
    expect(await follow('doctor', health(), { code: 69 })).toContain('rabbitmq-server is inactive');
  });
});
