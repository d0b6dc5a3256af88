// The operator upgrades one node per run, and types what rabbitctl advises in between.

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
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { withTraffic } from './traffic-through.ts';

const backlog = 500;

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'turn' }, 'from 3.13.7, one node per run', (lab) => {
  test('Khepri comes on only after the last node, and no confirmed message is lost', async ({ onTestFinished }) => {
    const { hosts, username, password } = lab();
    const first = hosts[0] as LabHost;
    const broker = { address: first.address, username, password, vhost: '/' };
    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    const queue = { durable: true, arguments: { 'x-queue-type': 'quorum' } };
    await asAdministrator(lab(), first)('PUT', 'queues/%2F/backlog', queue);
    await publishAll(broker, 'backlog', backlog);
    const operator = new Operator(lab(), { hosts });
    onTestFinished(() => operator.leave());

    await withTraffic(lab(), false, () => upgradeNodeByNode(lab(), operator));

    expect(await countMessages(broker, 'backlog', { expected: backlog, isStream: false })).toBe(backlog);
    for (const { address } of hosts) expect(await rabbitVersionAt(address)).toBe('4.2.5');
  }, 2_400_000);
});

async function upgradeNodeByNode(lab: Lab, operator: Operator): Promise<void> {
  const type = async (line: string, ...codes: readonly number[]) => {
    const { code, stdout, stderr } = await operator.shell(line.replace('rabbitctl', '"$@"'), 1200);
    if (codes.length > 0) expect(codes, `${line}\n${stdout}${stderr}`).toContain(code);
    return stdout + stderr;
  };
  const expectKhepri = async (state: string) => {
    for (const host of lab.hosts) {
      const flags = await asAdministrator(lab, host)('GET', 'feature-flags');
      expect(flags, host.node).toContainEqual(expect.objectContaining({ name: 'khepri_db', state }));
    }
  };
  const upgraded = lab.hosts[0]?.node;
  for (const host of lab.hosts) {
    const isLast = host === lab.hosts.at(-1);
    const options = `--to 4.2.5 --nodes ${host.node} --skip-trial`;
    const plan = `rabbitctl rolling-upgrade plan ${options}`;
    // Replicas and statistics lag behind a change, so a plan may be blocked for a moment.
    await until(`${plan} to pass`, () => type(plan, 0), { seconds: 180, every: 2000 });
    if (!isLast) expect(await type(`${plan} --khepri`, 69)).toContain('Omit --khepri');
    const texts = [await type(`rabbitctl rolling-upgrade ${options} --yes`, 0)];
    await expectKhepri('disabled');
    if (!isLast) {
      for (const report of ['health', 'check-upgrade --to 4.2.5', 'check-upgrade --to 4.3'])
        texts.push(await type(`rabbitctl ${report}`));
      expect(texts.join() + (await type('rabbitctl doctor'))).not.toContain('enable_feature_flag');
      for (const words of ['khepri_db', 'all'])
        expect(await type(`rabbitctl -n ${upgraded} enable_feature_flag ${words}`, 69)).toContain('different versions');
    }
    // The advice to finish the upgrade is followed one node at a time. The plan's backup belongs before a run.
    const advice = /\brabbitctl (?!rolling-upgrade|backup DIRECTORY)[a-z_-]+\b.*/g;
    for (const line of new Set(texts.join('\n').match(advice))) {
      process.stdout.write(`  after ${host.node}: ${line}\n`);
      await type(line, 0);
    }
    await expectKhepri(isLast ? 'enabled' : 'disabled');
  }
}
