import { setTimeout as sleep } from 'node:timers/promises';
import { type Channel, connect } from 'amqplib';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { Operator } from '../operator.ts';
import { outputOf, toolSays } from '../states.ts';
import { adviceFollower } from './follow.ts';

withLab('3.13', 'advice is checked against the facts', (lab) => {
  const { run, addVhost, follow, awaitText, expectGone } = adviceFollower(lab, { members: 1 });
  const host = () => lab().hosts[0] as LabHost;
  const sh = async (...lines: string[]) => outputOf('sh', await host().run(['sh', '-ec', lines.join('\n')]));

  async function asClient(login: object, work: (channel: Channel) => Promise<unknown> = async () => {}) {
    const { username, password } = lab();
    const connection = await connect({ hostname: host().address, username, password, ...login });
    try {
      const channel = await connection.createConfirmChannel();
      // The failed call reports the error.
      await work(channel.on('error', () => {}));
      await channel.waitForConfirms();
    } finally {
      await connection.close();
    }
  }
  /** doctor gives advice for refusals that go on for seconds. */
  async function refuse(reason: RegExp, ...client: Parameters<typeof asClient>) {
    for (let count = 0; count < 5; count += 1) {
      await expect(asClient(...client)).rejects.toThrow(reason);
      await sleep(1000);
    }
  }

  test('a queue or a permission that exists by now is not advised again', async () => {
    const get = (channel: Channel) => channel.get('late');
    await run('add_vhost', 'closed');
    await refuse(/404/, {}, get);
    await refuse(/ConnectionClose/, { vhost: 'closed' });
    await follow(['declare_queue', 'set_permissions'], ['doctor']);
    await asClient({}, get);
    await asClient({ vhost: 'closed' });
    expect(await awaitText(['doctor'], 'This refusal no longer describes the broker')).not.toMatch(
      /declare_queue|set_permissions/,
    );
  });

  test('a user that exists is not said to be missing', async () => {
    await refuse(/403/, { password: 'wrong' });
    expect(await awaitText(['doctor'], 'still refused, its password is wrong')).not.toContain('add_user');
  });

  test('the queue type "undefined"', async () => {
    const vhost = 'imported';
    await addVhost(vhost);
    await run('plugins', 'enable', '--all-nodes', 'rabbitmq_shovel');
    await toolSays(
      host(),
      'eval',
      `rabbit_db_vhost:merge_metadata(<<"${vhost}">>, #{default_queue_type => <<"undefined">>}), ok.`,
    );
    const declare = (args: object) => (channel: Channel) =>
      channel.assertQueue('jobs', { arguments: { 'x-expires': 600_000, ...args } });
    const [untyped, classic] = [declare({}), declare({ 'x-queue-type': 'classic' })];
    await asClient({ vhost }, async (channel) => {
      await untyped(channel);
      channel.sendToQueue('jobs', Buffer.from('kept'), { persistent: true });
    });
    await refuse(/406/, { vhost }, classic);
    await awaitText(['export_definitions', '-'], 'Warning: the export has the word "undefined"');
    const report = ['doctor'];
    await follow('update_vhost_metadata --default-queue-type', report);
    await follow('change-queue run --queue-type', report, { confirm: true });
    await expectGone('change-queue', report);
    await asClient({ vhost }, async (channel) => {
      await untyped(channel);
      expect(await classic(channel)).toMatchObject({ messageCount: 1 });
    });
    expect(await awaitText(['export_definitions', '-'], '"jobs"')).not.toContain('Warning');
  });

  test('a default user that was never created', async () => {
    await sh(
      'systemctl stop rabbitmq-server; rm -r /var/lib/rabbitmq/mnesia/*; cd /etc/rabbitmq',
      `echo '{"vhosts":[{"name":"/"}]}' > seed.json`,
      `sed -i '/^default_user/d' rabbitmq.conf`,
      `printf 'default_user = ${lab().username}\\nload_definitions = /etc/rabbitmq/seed.json\\n' >> rabbitmq.conf`,
      'systemctl start rabbitmq-server',
    );
    await refuse(/403/, {});
    const text = await awaitText(['doctor'], 'creates no default user');
    const advised = new Set(text.match(/rabbitctl .*(_users?|_tags|_permissions)\b.*/g));
    const operator = new Operator(lab(), { hosts: [host()] });
    try {
      for (const line of advised) {
        const command = line.replace('rabbitctl', '$*').replace('VHOST', '/');
        // The node tool reads a password only from a terminal.
        const typed = `while echo ${lab().password}; do sleep 1; done | script -qec "${command}" /dev/null`;
        outputOf(line, await operator.shell(typed));
      }
    } finally {
      operator.leave();
    }
    await asClient({});
    await expectGone('does not exist', ['doctor']);
    expect(await run('list_users')).toContain('administrator');
  });
});
