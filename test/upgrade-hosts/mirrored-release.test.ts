import { afterAll, beforeAll, expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { describeSshd } from '../hosts/sshd-of-hosts.ts';
import { packagesOf, presentPackages, versionIn } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { freshCluster, installedOn } from './cluster-of-lab.ts';
import { stateOf } from './host-state.ts';
import { printShare } from './own-share.ts';
import { expectDone } from './run-with-fault.ts';
import { withTraffic } from './traffic-through.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'bullseye', hosts: 3, prefix: 'ub' }, 'RabbitMQ 3.8.9', (lab) => {
  let operator: UpgradeOperator;
  let later: string;

  beforeAll(async () => {
    await freshCluster(lab());
    const files = await packagesOf('bullseye', 'bookworm');
    await publish(lab(), [...(await presentPackages('bullseye')), ...files]);
    later = await versionIn(files.find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
    operator = new UpgradeOperator(lab());
    // On a fresh node, the management agent's feature flags are disabled, which would block an upgrade.
    for (const flag of ['drop_unroutable_metric', 'empty_basic_get_metric']) {
      await lab().hosts[0]?.ctl('enable_feature_flag', flag);
    }
  });
  afterAll(() => operator?.leave());

  describeSshd(lab);

  test.runIf(runsTier('all'))('a rolling restart loses no message of a quorum or a mirrored queue', async () => {
    const ran = await withTraffic(lab(), true, () => operator.run('rolling-restart', '--yes'));
    printShare('3.8.9 restart', ran.events);
    expectDone(ran);
  });

  test('refuses and names a mirrored queue without a synchronised mirror', async () => {
    const [first] = lab().hosts;
    if (first === undefined) throw new Error('a lab without hosts');
    const ask = asAdministrator(lab(), first);
    await ask('PUT', 'queues/%2F/behind', { durable: true });
    const message = { properties: {}, routing_key: 'behind', payload: 'x', payload_encoding: 'string' };
    await ask('POST', 'exchanges/%2F/amq.default/publish', message);
    // With manual synchronisation, new mirrors lack the earlier messages.
    const definition = { 'ha-mode': 'all', 'ha-sync-mode': 'manual' };
    await ask('PUT', 'policies/%2F/behind', { pattern: '^behind$', definition });
    try {
      const before = await stateOf(lab());
      const { code, events } = await operator.run('rolling-restart', '--yes');
      expect(await stateOf(lab())).toEqual(before);
      expect({ code, last: events.at(-1) }).toMatchObject({ code: 69, last: { outcome: 'blocked' } });
      const blockers = events.filter((event) => event.event === 'verdict' && event.level === 'blocker');
      expect(blockers).toMatchObject([{ check: 'mirrors', message: expect.stringContaining('behind') }]);
    } finally {
      await ask('DELETE', 'policies/%2F/behind');
      await ask('DELETE', 'queues/%2F/behind');
    }
  });

  test('refuses 3.8.9 → 3.10.8 and names the path through 3.9', async () => {
    const { code, events } = await operator.run('rolling-upgrade', '--to', later, '--yes');
    expect(code).toBe(69);
    const verdict = events.find((event) => event.event === 'verdict' && event.check === 'path');
    expect(verdict).toMatchObject({ level: 'blocker', override: 'unsupported-path' });
    expect(JSON.stringify(verdict)).toContain('3.8 → 3.9 → 3.10');
  });

  test('upgrades with --allow-unsupported-path and loses nothing', async () => {
    // 3.8.9 does not share its statistics with 3.10.8, so only the traffic itself shows that messages flow.
    const argv = ['rolling-upgrade', '--to', later, '--yes', '--allow-unsupported-path', '--allow-silent-clients'];
    const ran = await withTraffic(lab(), true, () => operator.run(...argv));
    printShare('3.8.9 → 3.10.8', ran.events);
    expectDone(ran);
    const wanted = `install ok installed ${later}`;
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual([wanted, wanted, wanted]);
  });
});
