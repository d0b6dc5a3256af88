import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Operator } from '../hosts/operator.ts';
import { members, outputOf, runningMembers, toolSays } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { newestSuite, repackUnavailable } from '../lab/repacked.ts';
import { publish } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { withTraffic } from './traffic-through.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

// Each test continues from the state that the previous one left.
describe.skipIf(repackUnavailable(newestSuite))('the newest release of RABBITCTL_GENERIC_UNIX', () => {
  withOwnLab({ suite: '4.2', hosts: 3, prefix: 'un' }, 'the main job', (lab) => {
    let [upgrader, operator] = [] as unknown as [UpgradeOperator, Operator];
    const passwords = new Map<string, string>();
    const nodes = () => lab().hosts.map(({ node }) => node);
    const done = async (...argv: readonly string[]) => outputOf(argv.join(' '), await operator.run(...argv));

    async function addUser(name: string): Promise<void> {
      passwords.set(name, `password-of-${name}`);
      await done('add_user', name, `password-of-${name}`);
      await done('set_permissions', name, '.*', '.*', '.*');
    }

    beforeAll(async () => {
      await publish(lab(), [
        ...new Set([...(await presentPackages('4.2')), ...(await packagesOf('4.2', newestSuite))]),
      ]);
      await lab().formCluster();
      upgrader = Object.assign(new UpgradeOperator(lab()), { withTrial: true });
      operator = new Operator(lab(), { hosts: lab().hosts });
      passwords.set(lab().username, lab().password);
      await addUser('before');
    });
    afterAll(() => {
      upgrader?.leave();
      operator?.leave();
    });

    test('three nodes are upgraded under traffic, and lose no confirmed message', async () => {
      await withTraffic(lab(), false, async () => {
        await upgrader.awaitUnblocked('rolling-upgrade', 'plan', '--to', newestSuite);
        expectDone(await upgrader.run('rolling-upgrade', '--to', newestSuite, '--yes'));
      });
      for (const { address } of lab().hosts) expect(await rabbitVersionAt(address)).toBe(newestSuite);
    });

    test('users, policies and backups work', async () => {
      await addUser('after');
      for (const user of ['before', 'after']) await done('set_user_tags', user, 'monitoring');
      await done('set_policy', 'short', '^short[.]', '{"max-length":10}');
      expect(await toolSays(lab().hosts[2] as LabHost, 'list_policies')).toContain('\tshort\t');
      const backup = join(upgrader.home, 'backup');
      await done('backup', backup);
      expect(readdirSync(backup)).toContain('definitions.json');
    });

    test('a rolling restart loses no confirmed message', async () => {
      await withTraffic(lab(), false, async () => {
        await upgrader.awaitUnblocked('rolling-restart', 'plan');
        expectDone(await upgrader.run('rolling-restart', '--yes'));
      });
    });

    test('a node is forgotten, reset and joined again', async () => {
      const [first, , third] = lab().hosts as [LabHost, LabHost, LabHost];
      await done('-n', third.node, 'stop_app');
      await done('-n', first.node, 'forget_cluster_node', third.node);
      expect(await members(first)).toEqual(nodes().slice(0, 2));
      await done('-n', third.node, 'reset');
      await done('-n', third.node, 'join_cluster', first.node);
      await done('-n', third.node, 'start_app');
      expect(await runningMembers(first)).toEqual(nodes());
      const running = async () => JSON.parse(await done('cluster_status', '-o', 'json')).running_nodes.toSorted();
      await expect.poll(running, { timeout: 120_000, interval: 500 }).toEqual(nodes());
    });

    test('every user can log in to every node', async () => {
      expect(passwords.size).toBe(3);
      for (const { address } of lab().hosts)
        for (const [username, password] of passwords)
          await (await connect({ hostname: address, username, password })).close();
    });
  });
});
