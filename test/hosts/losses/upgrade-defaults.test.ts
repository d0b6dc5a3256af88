import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { packagesOf, presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { Scene } from '../migration/scene.ts';
import { Operator } from '../operator.ts';
import { outputOf, toolSays } from '../states.ts';

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'ukeep' }, 'an upgrade to 4.2', (lab) => {
  test('keeps the retries, the policies and the message size, also while the versions are mixed', async () => {
    const { hosts } = lab();
    const first = hosts[0] as LabHost;
    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    const scene = await new Scene(lab()).open();
    const operator = new Operator(lab(), { hosts });
    onTestFinished(() => operator.leave());
    await scene.in('PUT', 'policies/V/all', { pattern: '.', definition: { 'max-length': 500 } });
    await scene.in('PUT', 'operator-policies/V/cap', { pattern: '^capped', definition: { 'max-length': 90 } });
    const limits = { plain: {}, capped: {}, few: { 'x-delivery-limit': 5 } };
    for (const [name, args] of Object.entries(limits))
      await scene.fill(name, 3, { args: { ...args, 'x-queue-type': 'quorum' } });

    /** Returns the number of messages that are left after 25 more returns of each. */
    const survivors = (queue: string) =>
      scene.client(async (channel) => {
        for (let round = 0; round < 25; round++) {
          for (let held = 0; held < 3; held++) await channel.get(queue);
          channel.nackAll();
          await sleep(100);
        }
        await sleep(1000);
        return (await channel.checkQueue(queue)).messageCount;
      });
    const expectAsBefore = async () => {
      expect(await Promise.all(['plain', 'capped'].map(survivors))).toEqual([3, 3]);
      await scene.client(async (channel) => channel.publish('amq.fanout', '', Buffer.alloc(20 * 2 ** 20)));
    };
    const upgrade = async (...more: readonly string[]) => {
      const line = ['--to', '4.2.5', '--skip-trial', '--feature-flags', 'leave', ...more];
      const plan = async () => outputOf('plan', await operator.run('rolling-upgrade', 'plan', ...line));
      await until('the plan to pass', plan, { seconds: 180, every: 3000 });
      return outputOf('upgrade', await operator.shell(`"$@" rolling-upgrade ${line.join(' ')} --yes`, 1200));
    };

    await expectAsBefore();
    expect(await upgrade('--nodes', first.node)).toMatch(/capped.*plain.*cap-quorum.*keep-retries/s);
    // Only a leader of 4.x applies the default.
    const leaders = `[ra:transfer_leadership(amqqueue:get_pid(Q), {element(1, amqqueue:get_pid(Q)), node()}) || Q <- rabbit_amqqueue:list()].`;
    await toolSays(first, 'eval', leaders);
    await sleep(11_000);
    await expectAsBefore();
    expect(await upgrade()).not.toContain('keep-retries');
    await sleep(11_000);
    await expectAsBefore();
    expect(await survivors('few')).toBe(0);
    expect(await scene.in('GET', 'queues/V/capped')).toMatchObject({
      effective_policy_definition: { 'max-length': 90, 'delivery-limit': 100_000 },
    });
    expect(await scene.in('GET', 'queues/V/plain')).toMatchObject({
      effective_policy_definition: { 'max-length': 500 },
    });
    await scene.close();
  }, 1_800_000);
});
