import { afterAll, beforeAll, expect, test } from 'vitest';
import { describeSshd } from '../hosts/sshd-of-hosts.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { freshCluster, startsOn, type Versions } from './cluster-of-lab.ts';
import { printShare } from './own-share.ts';
import { expectDone } from './run-with-fault.ts';
import { withTraffic } from './traffic-through.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'forky', hosts: 3, prefix: 'uf' }, 'RabbitMQ 4.3.6', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions | undefined;

  beforeAll(async () => {
    // Only the upgrade test needs the packages, which take minutes to build.
    if (runsTier('all')) versions = await freshCluster(lab());
    else await lab().formCluster();
    operator = new UpgradeOperator(lab());
  });
  afterAll(() => operator?.leave());

  if (runsTier('all')) describeSshd(lab);

  test.runIf(runsTier('all'))('an upgrade within the series loses nothing', async () => {
    const starts = await Promise.all(lab().hosts.map(startsOn));
    const argv = ['rolling-upgrade', '--to', versions?.patch1 ?? '', '--yes'];
    const ran = await withTraffic(lab(), false, () => operator.run(...argv));
    printShare('4.3.6 upgrade', ran.events);
    expectDone(ran);
    const now = await Promise.all(lab().hosts.map(startsOn));
    expect(now.map((count, index) => count - (starts[index] ?? 0))).toEqual([1, 1, 1]);
  });

  test('a rolling restart loses nothing', async () => {
    const ran = await withTraffic(lab(), false, () => operator.run('rolling-restart', '--yes'));
    printShare('4.3.6 restart', ran.events);
    expectDone(ran);
  });
});
