import { beforeAll, describe, expect, test } from 'vitest';
import { describeMigration } from '../hosts/migration/scenarios.ts';
import { bodies, enablePlugins, numbers, Scene } from '../hosts/migration/scene.ts';
import { Traffic } from '../hosts/migration/traffic.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { packagesOf, presentPackages, versionIn } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { freshCluster } from './cluster-of-lab.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'bullseye', hosts: 3, prefix: 'mg' }, 'migrate-queues on three nodes', (lab) => {
  beforeAll(async () => {
    await freshCluster(lab());
    await enablePlugins(lab());
  });

  describe('mirrored on 3.8.9', () => describeMigration(lab));

  test('the converted cluster upgrades to 3.10.8 and loses nothing', async ({ onTestFinished }) => {
    const files = await packagesOf('bullseye', 'bookworm');
    await publish(lab(), [...(await presentPackages('bullseye')), ...files]);
    const later = await versionIn(files.find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
    const [scene, operator] = [await new Scene(lab()).open(), new UpgradeOperator(lab())];
    const traffic = await new Traffic(scene).start();
    onTestFinished(async () => {
      operator.leave();
      await traffic.stop();
      await scene.close();
    });
    for (const flag of ['drop_unroutable_metric', 'empty_basic_get_metric'])
      await scene.host.ctl('enable_feature_flag', flag);
    await scene.fill('orders', 1000);
    const migrated = await operator.run('migrate-queues', 'run', '-p', scene.vhost, '--yes');
    expect(migrated.code, toldBy(migrated)).toBe(0);
    // 3.8.9 does not share its statistics with 3.10.8, so only the traffic itself shows that messages flow.
    const target = ['--to', later, '--allow-unsupported-path', '--allow-silent-clients'];
    await operator.awaitUnblocked('rolling-upgrade', 'plan', ...target);
    const upgraded = await operator.run('rolling-upgrade', ...target, '--yes');
    expect(upgraded.code, toldBy(upgraded)).toBe(0);
    await traffic.finish();
    expect(await scene.types()).toEqual({ live: 'quorum', orders: 'quorum' });
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(1000));
  });

  describe('mirrored on 3.10.8', () => {
    beforeAll(async () => {
      expect(await rabbitVersionAt(lab().hosts[0]?.address ?? '')).toBe('3.10.8');
    });
    describeMigration(lab);
  });
});
