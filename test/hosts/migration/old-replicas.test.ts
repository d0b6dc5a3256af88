import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { strayReplicaDeletion } from '../../../src/runs/migration/stray-replicas.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';

const changeOf = (prefix: string) => ['--pattern', `^${prefix}-`, '--set', 'x-max-length=99'];

withOwnLab(
  { suite: 'forky', hosts: 3, prefix: 'or' },
  'old replicas that crash the next queue of their name',
  (lab) => {
    let operator: Operator;
    const host = (index: number) => lab().hosts[index] as LabHost;
    const evaluate = async (code: string) => outputOf(code, await host(0).ctl('eval', code));
    const crashes = async () =>
      Number((await host(0).run(['grep', '-c', 'handle_leader err', `/var/log/rabbitmq/${host(0).node}.log`])).stdout);
    beforeAll(async () => {
      await lab().formCluster();
      operator = new Operator(lab(), { hosts: lab().hosts });
      outputOf('the shovels', await operator.run('plugins', 'enable', '--all-nodes', 'rabbitmq_shovel'));
    });
    afterAll(() => operator?.leave());

    /** Publishes `count` messages to each quorum queue, and returns how many they hold. */
    async function fill(names: readonly string[], count: number, vhost = '/'): Promise<number[]> {
      const { username, password } = lab();
      const connection = await connect({ hostname: host(0).address, username, password, vhost });
      const channel = await connection.createConfirmChannel();
      const counts = [];
      for (const name of names) {
        if (count > 0) await channel.assertQueue(name, { arguments: { 'x-queue-type': 'quorum' } });
        for (let sent = 0; sent < count; sent += 1) channel.sendToQueue(name, Buffer.from('x'));
        await channel.waitForConfirms();
        counts.push((await channel.checkQueue(name)).messageCount);
      }
      await connection.close();
      return counts;
    }

    /** Leaves the third node's replicas of the holding queues, as a deletion during a partition does. */
    async function queuesWithOldReplicas(prefix: string): Promise<string[]> {
      const names = [1, 2, 3, 4].map((number) => `${prefix}-${number}`);
      const holdings = names.map((name) => temporaryName(name, 'holding'));
      await fill(holdings, 500);
      await fill(names, 20);
      await evaluate(`[begin
      {ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, list_to_binary(Name))), {G, _} = amqqueue:get_pid(Q),
      [ok = ra:force_delete_server(quorum_queues, {G, N}) || N <- ['${host(1).node}', node()]],
      ok = rabbit_amqqueue:internal_delete(Q, <<"test">>) end || Name <- ${JSON.stringify(holdings)}].`);
      const plan = () => operator.run('change-queue', 'plan', ...changeOf(prefix));
      await until('the plan to pass', async () => outputOf('the plan', await plan()), { seconds: 30, every: 2000 });
      return names;
    }

    /** Whether an old replica crashes the placeholder depends on an election, so this tries up to four sets of queues. */
    async function changeUntilCrash(prefix: string, ...options: string[]) {
      for (let round = 1; round <= 4; round += 1) {
        const names = await queuesWithOldReplicas(`${prefix}${round}`);
        const before = await crashes();
        const ran = await operator.run('change-queue', ...changeOf(`${prefix}${round}`), ...options, '--yes');
        if (ran.code !== 0 || (await crashes()) > before) return { names, ran };
        expect(await fill(names, 0)).toEqual([20, 20, 20, 20]);
      }
      throw new Error('no old replica has crashed a placeholder');
    }

    test('are removed with the node tool', async () => {
      const { names, ran } = await changeUntilCrash('tool');
      outputOf('the change', ran);
      expect(await fill(names, 0)).toEqual([20, 20, 20, 20]);
    });

    test('are removed by the printed command, if there is only HTTP', async () => {
      let { names, ran } = await changeUntilCrash('http', '--api-only');
      expect(ran.code, ran.stdout + ran.stderr).toBe(75);
      for (let pauses = 0; ran.code === 75 && pauses < names.length; pauses += 1) {
        const [line = ''] = /rabbitmqctl eval .*/.exec(ran.stdout + ran.stderr) ?? [];
        expect(line, ran.stdout + ran.stderr).not.toBe('');
        outputOf(line, await host(0).run(['sh', '-c', line]));
        ran = await operator.run('change-queue', 'resume', '--api-only', '--yes');
      }
      outputOf('the change', ran);
      expect(await fill(names, 0)).toEqual([20, 20, 20, 20]);
    });

    test('are not confused with a declared queue, or with one that has their name in Raft', async () => {
      for (const vhost of ['a', 'a_b']) await asAdministrator(lab(), host(0))('PUT', `vhosts/${vhost}`, {});
      await fill(['b_c'], 5, 'a');
      await evaluate(strayReplicaDeletion('a', ['b_c']));
      await evaluate(strayReplicaDeletion('a_b', ['c']));
      expect(await fill(['b_c'], 1, 'a')).toEqual([6]);
    });
  },
);
