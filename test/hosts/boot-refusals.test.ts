// Each case first shows the blocker, and then that the broker really refuses to boot.
import { connect } from 'amqplib';
import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { typeLine } from './typed-lines.ts';

const file = '/etc/rabbitmq/conf.d/90-test.conf';

withOwnLab({ suite: '4.2', hosts: 3, prefix: 'bor' }, 'what the cluster refuses at boot', (lab) => {
  const host = (index: number) => lab().hosts[index] as LabHost;
  const type = async (line: string, code = 0) =>
    (await typeLine(lab(), `rabbitctl ${line}`, code)).replace(/\s+/g, ' ');
  const write = async (path: string, input: string) =>
    expect(await host(1).run(['sh', '-c', 'cat >"$1"', 'sh', path], { input })).toMatchObject({ code: 0 });
  const boots = async () => (await host(1).run(['systemctl', 'restart', 'rabbitmq-server'])).code === 0;
  beforeAll(async () => {
    await lab().formCluster();
    await host(1).run(['mkdir', '-p', '/etc/rabbitmq/conf.d']);
  });

  test('a deprecated feature that is denied while in use', async () => {
    const connection = await connect({ hostname: host(0).address, username: lab().username, password: lab().password });
    await (await connection.createChannel()).assertQueue('replies', { durable: false });
    await connection.close();
    await write(file, 'deprecated_features.permit.transient_nonexcl_queues = false\n');
    const named = /would not boot again: .*transient_nonexcl_queues.* neither durable nor exclusive: replies/;
    expect(await type(`-n ${host(1).node} check-config`, 65)).toMatch(named);
    expect(await type(`restart-node ${host(1).node} --yes`, 69)).toMatch(named);
    expect(await type('rolling-restart plan', 69)).toMatch(named);
    const paused = await type(`restart-node ${host(1).node} --yes --allow-deprecated-features`, 75);
    expect(paused).toContain('set deprecated_features.permit.transient_nonexcl_queues = true');
    await type('delete_queue replies');
    await type('restart-node resume --yes');
  });

  test('definitions whose queues exceed max-queues', async () => {
    const queues = ['a', 'b'].map((name) => ({ vhost: '/', name, durable: true, auto_delete: false, arguments: {} }));
    await write('/etc/rabbitmq/boot.json', JSON.stringify({ queues }));
    await write(file, 'load_definitions = /etc/rabbitmq/boot.json\n');
    await type(`set_vhost_limits '{"max-queues":1}'`);
    expect(await type(`restart-node plan ${host(1).node}`, 69)).toMatch(
      /exceed max-queues = 1 .* lacks: a, b .* at least 2/,
    );
    expect(await boots()).toBe(false);
    await type(`-n ${host(0).node} set_vhost_limits '{"max-queues":2}'`);
    expect(await boots()).toBe(true);
  });
});
