import { connect, type Options } from 'amqplib';
import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { consuming, startApplication } from '../../traffic/application.ts';
import { outputOf, toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

const cookie = '/var/lib/rabbitmq/.erlang.cookie';

withLab('trixie', 'the advice for frequent faults of clients and nodes', (lab) => {
  const { run, addVhost, awaitText, follow, followOnMachine, expectGone } = adviceFollower(lab, {
    members: 1,
    configured: 2,
  });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const doctor = (index: number) => ['doctor', host(index).node];
  const sh = async (index: number, line: string) => outputOf(line, await host(index).run(['sh', '-ec', line]));
  const login = (index: number, more: Options.Connect = {}) => {
    const { username, password } = lab();
    return { hostname: host(index).address, username, password, ...more };
  };

  test('a consumer timeout, a slash in a virtual host, and a user of localhost', async () => {
    const settings = '{channel_tick_interval, 500}, {loopback_users, [<<"local">>]}';
    await toolSays(host(0), 'eval', `application:set_env([{rabbit, [${settings}]}]).`);
    await addVhost('/postal');
    await run('add_user', 'local', lab().password);
    await run('set_policy', 'slow', '^slow$', '{"consumer-timeout":1000,"max-length":7}');
    const link = await connect(login(0));
    const channel = await link.createChannel();
    await channel.assertQueue('slow');
    channel.sendToQueue('slow', Buffer.from('work'));
    await channel.consume('slow', () => {});
    await new Promise((resolve) => channel.on('error', resolve));
    await link.close();
    const clients = [{ vhost: 'postal' }, { username: 'local' }].map((more) =>
      startApplication(login(0, more), consuming('orders')),
    );
    await awaitText(doctor(0), 'amqp://HOST/%2Fpostal');
    await follow('update_policy --set', doctor(0));
    expect(await run('list_policies')).toMatch(/"consumer-timeout":1800000,"max-length":7/);
    await run('add_user', 'app', lab().password);
    await follow('set_permissions NAME', doctor(0), { fill: { NAME: 'app', VHOST: '/postal' } });
    await startApplication(login(0, { username: 'app', vhost: '/postal' }), consuming('orders')).awaitWorking();
    for (const client of clients) await client.stop();
  });

  test('logs that fill the disk', async () => {
    await sh(0, `fallocate -l 30M /var/log/rabbitmq/${host(0).node}.log.1`);
    await toolSays(host(0), 'set_disk_free_limit', '900000GB');
    await followOnMachine('truncate', doctor(0));
    await expectGone('The logs of', doctor(0));
    await toolSays(host(0), 'set_disk_free_limit', '50000000');
  });

  test('a cookie that was copied without a restart', async () => {
    await host(1).stopBroker();
    await sh(1, `cp -p ${cookie} ${cookie}.cluster; printf OTHER > ${cookie}; systemctl start rabbitmq-server`);
    await sh(1, `mv ${cookie}.cluster ${cookie}`);
    await awaitText(['-n', host(0).node, 'add-node', 'plan', host(1).node], 'the node tool cannot connect');
    await follow('stop-node', doctor(1), { confirm: true });
    await run('start-node', host(1).node);
    await expectGone('another cookie', doctor(1));
  });

  test('an own name with a stale address', async () => {
    await sh(
      1,
      `cp /etc/hosts /root/hosts; sed 's/^${host(1).address} /${host(0).address} /' /root/hosts > /etc/hosts`,
    );
    onTestFinished(() => sh(1, 'cat /root/hosts > /etc/hosts').then(() => {}));
    await awaitText(doctor(1), `Fix first: own name: its own host name ${host(1).name} resolves to ${host(0).address}`);
  });

  test('a member given by its address', async () => {
    const byAddress = `rabbit@${host(0).address}`;
    await awaitText(['doctor', byAddress], `the node of that machine is ${host(0).node}`);
    await follow(`join_cluster ${host(0).node}`, ['-n', host(1).node, 'join_cluster', byAddress]);
    expect(await run('-n', host(0).node, 'cluster_status')).toContain(host(1).node);
  });

  test('no file descriptors left', async () => {
    await run('-n', host(0).node, 'add_user', 'leak', lab().password);
    await run('-n', host(0).node, 'set_permissions', 'leak', '.*', '.*', '.*');
    const links = await Promise.all(Array.from({ length: 100 }, () => connect(login(1, { username: 'leak' }))));
    for (const link of links) link.on('error', () => {});
    // The lowest free number is the limit at which the broker can open nothing more.
    await sh(
      1,
      `pid=$(systemctl show -p MainPID --value rabbitmq-server); pid=$(pgrep -n -P "$pid" beam || echo "$pid")
      free=0; while [ -h "/proc/$pid/fd/$free" ]; do free=$((free + 1)); done
      runuser -u rabbitmq -- prlimit --pid "$pid" --nofile=$free:`,
    );
    const report = health('--timeout', '5');
    await follow('close_all_user_connections leak', report);
    await expectGone('no file descriptors left', report);
  });
});
