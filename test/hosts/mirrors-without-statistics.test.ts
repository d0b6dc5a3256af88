import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';
import { outputOf, toolSays } from './states.ts';

for (const suite of ['bookworm', '3.13'])
  withLab(suite, 'a mirror that has ended, with management.enable_queue_totals', (lab) => {
    let first: LabHost;
    let second: LabHost;
    let operator: Operator;
    const run = async (line: string) => outputOf(line, await operator.run(...line.split(' ')));
    const awaitMirror = (column: string) =>
      until(column, async () => (await toolSays(second, 'list_queues', column)).includes(first.node));

    clusterOfTwo(lab, (cluster) => {
      ({ first, second, operator } = cluster);
    });
    beforeAll(async () => {
      await run('set_policy ha ^orders$ {"ha-mode":"all"}');
      await run(`-n ${second.node} declare_queue orders --queue-type classic`);
      await awaitMirror('synchronised_slave_pids');
      await run('publish_message --routing-key orders --payload kept --properties {"delivery_mode":2}');
      const drop = '[exit(P, {shutdown, dropped}) || Q <- rabbit_amqqueue:list(), P <- amqqueue:get_slave_pids(Q)].';
      await until('the mirror to end', async () => (await toolSays(first, 'eval', drop)).trim() === '[]');
      const set = 'rpc:multicall(application, set_env, [rabbitmq_management, Key, true])';
      await toolSays(first, 'eval', `[${set} || Key <- [disable_management_stats, enable_queue_totals]].`);
    });

    test('does not pass health', async () => {
      expect(JSON.parse((await operator.run('health', '-o', 'json')).stdout).passed).not.toContain('mirrors');
    });

    test('does not count as a copy', async () => {
      expect((await operator.run('remove-node', 'plan', second.node)).stdout).toMatch(/would be lost: orders/);
    });

    test('needs a change of its policy, as the plan of a restart says', async () => {
      expect((await operator.run('restart-node', 'plan', second.node)).stdout).toContain('adds missing mirrors');
    });

    test('keeps the message through the removal of the other node once it is back and synchronised', async () => {
      await run('update_policy ha --set ha-promote-on-shutdown=when-synced --yes');
      await awaitMirror('slave_pids');
      await toolSays(second, 'sync_queue', 'orders');
      await run(`remove-node ${second.node} --yes`);
      expect(await toolSays(first, 'list_queues', 'name', 'messages')).toContain('orders\t1');
    });
  });
