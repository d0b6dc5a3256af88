// The story of docs/upgrade-from-3.md. Apart from the upgrade itself, the operator types only printed commands.

import { expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { Operator } from '../hosts/operator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { startTraffic } from '../traffic/traffic.ts';
import { expectServed, migrationGapLimit } from './traffic-through.ts';

const vhosts = ['/', 'shop'];
const backlog = 500;
const mirrored = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'story' }, 'from 3.13.7 with mirrored queues', (lab) => {
  test('the printed commands lead to 4.2.5 with Khepri, and no confirmed message is lost', async () => {
    const { hosts, username, password } = lab();
    const first = hosts[0] as LabHost;
    const ask = asAdministrator(lab(), first);
    const brokerFor = (vhost: string) => ({ address: first.address, username, password, vhost });
    await setUp(lab(), first);
    for (const vhost of vhosts) await publishAll(brokerFor(vhost), 'backlog', backlog);
    const clients = { addresses: hosts.map(({ address }) => address), username, password };
    const traffic = await Promise.all(
      vhosts.map((vhost) =>
        startTraffic({ ...clients, username: 'app', vhost, queues: [{ name: 'live', arguments: {} }] }),
      ),
    );

    const operator = new Operator(lab(), { hosts });
    const [story] = await Promise.allSettled([followAdvice(operator)]);
    operator.leave();
    const reports = (await Promise.all(traffic.map((lane) => lane.stop()))).flat();
    if (story.status === 'rejected') throw story.reason;

    for (const report of reports) {
      const { confirmed, missing, longestGap } = report;
      process.stdout.write(`  ${confirmed} confirmed, ${missing.length} missing, longest gap ${longestGap} ms\n`);
      expectServed(report, migrationGapLimit);
    }
    for (const vhost of vhosts)
      expect(await countMessages(brokerFor(vhost), 'backlog', { expected: backlog, isStream: false })).toBe(backlog);
    for (const { address } of hosts) expect(await rabbitVersionAt(address)).toBe('4.2.5');
    expect(await ask('GET', 'queues?columns=type&disable_stats=true')).toEqual(Array(4).fill({ type: 'quorum' }));
    expect(await ask('GET', 'feature-flags')).toContainEqual(
      expect.objectContaining({ name: 'khepri_db', state: 'enabled' }),
    );
  }, 2_400_000);
});

async function setUp(lab: Lab, first: LabHost): Promise<void> {
  await lab.formCluster();
  await publish(lab, [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
  const ask = asAdministrator(lab, first);
  await ask('PUT', 'vhosts/shop');
  await ask('PUT', 'users/app', { password: lab.password, tags: '' });
  await ask('PUT', 'policies/%2F/ha', { pattern: '.*', definition: mirrored });
  const limited = { ...mirrored, 'max-length': 1_000_000, 'queue-master-locator': 'min-masters' };
  await ask('PUT', 'policies/shop/ha', { pattern: '.*', definition: limited });
  for (const vhost of vhosts.map(encodeURIComponent)) {
    await ask('PUT', `permissions/${vhost}/app`, { configure: '.*', write: '.*', read: '.*' });
    await ask('PUT', `queues/${vhost}/backlog`, { durable: true });
  }
}

async function followAdvice(operator: Operator): Promise<void> {
  const type = async (line: string, expectedCode = 0) => {
    const { code, stdout, stderr } = await operator.shell(line.replace('rabbitctl', '"$@"'), 1200);
    expect(code, `${line}\n${stdout}${stderr}`).toBe(expectedCode);
    return stdout + stderr;
  };
  /** Replicas and statistics lag behind a change, so a plan may be blocked for a moment. */
  const unblocked = (line: string) => until(`${line} to pass`, () => type(line), { seconds: 180, every: 2000 });
  const upgradePlan = 'rabbitctl rolling-upgrade plan --to 4.2.5';
  const upgrade = `rabbitctl rolling-upgrade --to 4.2.5 --yes${runsTier('all') ? '' : ' --skip-trial'}`;

  const [migrationPlan = ''] = advised(await type(upgradePlan, 69), 'migrate-queues plan', 1);
  for (const line of advised(await type(migrationPlan, 69), 'plugins enable', 1)) await type(line);
  for (const line of advised(await unblocked(migrationPlan), 'migrate-queues run', 2))
    advised(await type(`${line} --yes`), '(clear|set)_policy', 1);

  const policyCommands = advised(await type(upgradePlan, 69), '(clear|set)_policy', 2);
  expect(advised(await type(migrationPlan), '(clear|set)_policy', 2)).toEqual(policyCommands);
  for (const line of policyCommands) await type(line);

  await unblocked(upgradePlan);
  const [enableKhepri = ''] = advised(await type(upgrade), 'enable_feature_flag khepri_db', 1);
  await unblocked(upgradePlan);
  await type(`${upgrade} --detailed-exit-codes`, 2);
  await type(enableKhepri);
}

/** The distinct command lines of one kind in a text, which must have `count` of them. */
function advised(text: string, command: string, count: number): readonly string[] {
  const lines = [...new Set(text.match(new RegExp(`\\brabbitctl ${command}.*`, 'g')))].toSorted();
  expect(lines, text).toHaveLength(count);
  return lines;
}
