import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { Broker } from '../move-vhost/broker.ts';
import { Operator } from '../operator.ts';
import { runningMembers, toolSays } from '../states.ts';

const quorum = { 'x-queue-type': 'quorum' };
/** A classic queue lives on the node of the client that declares it. */
const local = { 'x-queue-type': 'classic' };

for (const [suite, prefix] of [
  ['3.13', 'lda'],
  ['4.2', 'ldb'],
] as const)
  withOwnLab({ suite, hosts: 3, prefix }, 'deletions', (lab) => {
    const host = (index: number) => lab().hosts[index] as LabHost;
    beforeAll(async () => {
      if ((await runningMembers(host(0))).length < 3) await lab().formCluster();
    });

    /** Port 1 leaves only the node tool. */
    async function scene(vhost: string, port: number) {
      const broker = new Broker('lab', lab(), host(0), vhost);
      await broker.create();
      await broker.ask('PUT', `permissions/V/${lab().username}`, { configure: '.*', write: '.*', read: '.*' });
      const operator = new Operator(lab(), { hosts: [host(0)], api: { url: `http://{host}:${port}` } });
      onTestFinished(async () => {
        operator.leave();
        await broker.remove();
      });
      const type = async (line: string, code: number, env = {}) => {
        const ran = await operator.runAs({ env }, ...line.split(' '));
        expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
        return ran.stdout + ran.stderr;
      };
      return { broker, type };
    }

    test.each([15672, 1])('need the rights of the login and spare work in progress, at port %i', async (port) => {
      const { broker, type } = await scene(`rights${port}`, port);
      const named = `-p ${broker.vhost}`;
      await broker.fill('orders', 5, quorum);
      await broker.fill('mail', 3, local);
      const env = { RABBITCTL_USERNAME: 'reader', RABBITCTL_PASSWORD: 'secret' };
      for (const tags of ['monitoring', 'administrator']) {
        await broker.ask('PUT', 'users/reader', { password: 'secret', tags });
        await broker.ask('PUT', 'permissions/V/reader', { configure: '^$', write: '^$', read: '^$' });
        for (const line of ['delete_queue orders', 'delete_queue mail --force', 'purge_queue mail'])
          await type(`${line} ${named}`, 77, env);
      }
      expect(await type(`delete_vhost ${broker.vhost} --dry-run`, 0)).toMatch(/orders.*5 messages\n.*mail.*3 messages/);
      const { connection, channel } = await broker.connect();
      await Promise.all([1, 2, 3].map(() => channel.get('mail')));
      expect(await type(`delete_queue mail --if-empty ${named}`, 64)).toContain('3 unacknowledged messages');
      await connection.close();
      expect(await broker.numbers('mail')).toHaveLength(3);
      await type(`delete_queue mail --if-empty ${named}`, 0);
      expect(await type(`delete_queue orders ${named}`, 0)).toMatch(/deleted with 5 (ready )?messages/);
    });

    test.each([15672, 1])('spare the backlog of an auto-delete queue, at port %i', async (port) => {
      const { broker, type } = await scene(`closing${port}`, port);
      const { vhost } = broker;
      const { channel } = await broker.connect();
      await channel.assertQueue('replies', { autoDelete: true });
      await channel.prefetch(1);
      await channel.consume('replies', () => {});
      for (const _ of 'abcde') channel.sendToQueue('replies', Buffer.from('m'));
      await expect.poll(() => broker.ask('GET', 'consumers/V'), { timeout: 60_000 }).toHaveLength(1);
      const listed = await toolSays(host(0), 'list_connections', 'pid', 'user');
      const pid = new RegExp(`(<\\S+>)\\s+${vhost}$`, 'm').exec(listed)?.[1];
      const lines = [`close_connection ${pid} why`, `close_all_connections -p ${vhost} why`];
      for (const line of [...lines, `close_all_user_connections ${vhost} why`, `delete_user ${vhost}`])
        expect(await type(`${line} --yes`, 69)).toMatch(/"replies".*loses 5 messages/);
      await type('close_all_user_connections guest why', 0);
      expect((await channel.checkQueue('replies')).messageCount).toBe(4);
      await type(`${lines[0]} --allow-message-loss`, 0);
    });

    test('wait for a member that is away', { timeout: 600_000 }, async () => {
      const [overHttp, overSsh] = [await scene('away', 15672), await scene('empty', 1)];
      const { broker } = overHttp;
      await broker.fill('orders', 5, quorum);
      await broker.fill('here', 5, local);
      await new Broker('lab', lab(), host(2), 'away').fill('there', 5, local);
      await toolSays(host(2), 'stop_app');
      for (const { type } of [overHttp, overSsh]) {
        expect(await type('delete_queue orders -p away --yes', 69)).toContain(`its copy on ${host(2).node}`);
        const refusal = await type('delete_vhost away --yes', 69);
        expect(refusal.match(/(?<=queue ")\w+/g)?.toSorted()).toEqual(['orders', 'there']);
      }
      const forget = `-n ${host(0).node} forget_cluster_node ${host(2).node}`;
      for (const option of ['--yes', '--dry-run'])
        expect(await overHttp.type(`${forget} ${option}`, 69)).toMatch(/"there".*only copy/);
      await overSsh.type('delete_vhost empty', 0);
      await overHttp.type('delete_queue here -p away', 0);
      await toolSays(host(2), 'start_app');
      for (const name of ['orders', 'there'])
        await expect.poll(() => broker.numbers(name), { timeout: 60_000 }).toHaveLength(5);
      await overHttp.type('delete_queue orders -p away', 0);
    });
  });
