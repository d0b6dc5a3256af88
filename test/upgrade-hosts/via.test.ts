// The way of docs/upgrade.md: from 3.12.13 with mirrored queues to 4.3.

import { expect, test } from 'vitest';
import type { RunEvent } from '../../src/runs/records/event.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { Operator } from '../hosts/operator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { forkyVersion, packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { startTraffic } from '../traffic/traffic.ts';
import { expectServed, gapLimit, migrationGapLimit } from './traffic-through.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

const newest = await forkyVersion();
const vhosts = ['/', 'shop'];
const backlog = 500;
const way = ['--to', newest, '--via', 'auto', '--migrate-queues', '--khepri'];
const longest = 5_400_000;

withOwnLab({ suite: '3.12', hosts: 3, prefix: 'wa' }, 'from 3.12.13 to 4.3', (lab) => {
  test('one command converts the queues and takes every hop', { timeout: longest }, async ({ onTestFinished }) => {
    const operator = new Operator(lab(), { hosts: lab().hosts });
    onTestFinished(() => operator.leave());
    const type = async (line: string, expectedCode: number) => {
      const { code, stdout, stderr } = await operator.shell(`"$@" rolling-upgrade ${line}`, longest / 1000);
      expect(code, `${line}\n${stdout}${stderr}`).toBe(expectedCode);
      return stdout;
    };
    await underTraffic(lab(), {
      before: async () => {
        expect(await type(`plan --to ${newest}`, 69)).toContain(`rolling-upgrade --to ${newest} --via auto plan`);
        const refusal = await type(`--to ${newest} --via auto --yes --skip-trial`, 69);
        expect(refusal).toMatch(/Add --khepri.*Add --migrate-queues/s);
        const plan = await until('the plan to pass', () => type(`plan ${way.join(' ')}`, 0), {
          seconds: 300,
          every: 2000,
        });
        process.stdout.write(plan);
        expect(plan).toMatch(
          /3\.12\.13 → 3\.13\.7.*cannot connect to [^\n]*shop for .*enables Khepri.*convert the mirrored queues: [^\n]* in shop.*4\.2\.5 → 4\.3\.\d+/s,
        );
      },
      upgrade: async () => {
        const report = JSON.parse(await type(`${way.join(' ')} --yes -o json`, 0)) as Report;
        expect(report).toMatchObject({ kind: 'upgrade-via', outcome: 'done' });
        for (const { kind, target, seconds } of report.parts)
          process.stdout.write(`  ${kind} ${target ?? ''}: ${Math.round(seconds)} s\n`);
        expect(report.parts.map(({ target }) => target)).toEqual([
          '3.13.7-1',
          null,
          null,
          '4.2.5-1',
          expect.stringContaining(`${newest}-`),
        ]);
        expect(report.verdicts.filter(({ check, level }) => check === 'trial' && level === 'ok')).toHaveLength(9);
      },
    });
    await type(`${way.join(' ')} --yes --detailed-exit-codes`, 2);
  });
});

interface Report {
  readonly parts: readonly { readonly kind: string; readonly target: string | null; readonly seconds: number }[];
  readonly verdicts: readonly { readonly check: string; readonly level: string }[];
}

withOwnLab({ suite: '3.12', hosts: 3, prefix: 'wb' }, 'from 3.12.13 to 4.3 with kill -9', (lab) => {
  test('resumes inside a hop, inside a migration and between two hops', { timeout: longest }, async ({
    onTestFinished,
  }) => {
    const [one, other] = [new UpgradeOperator(lab()), new UpgradeOperator(lab())];
    onTestFinished(() => {
      for (const operator of [one, other]) operator.leave();
    });
    const killed = async (operator: UpgradeOperator, argv: readonly string[], isTime: (event: RunEvent) => boolean) => {
      const ran = await operator.start(
        ['rolling-upgrade', ...argv],
        (event, child) => isTime(event) && child.kill('SIGKILL'),
      ).ended;
      expect(ran.code, toldBy(ran)).toBe(137);
    };
    const standings = async (operator: UpgradeOperator) => {
      const { steps } = JSON.parse((await operator.run('rolling-upgrade', 'status')).stdout) as Status;
      return steps.filter(({ state }) => state === 'hop' || state === 'migrate').map(({ standing }) => standing);
    };
    await underTraffic(lab(), {
      before: () => one.awaitUnblocked('rolling-upgrade', 'plan', ...way),
      upgrade: async () => {
        let installs = 0;
        await killed(
          one,
          [...way, '--yes'],
          (event) => event.event === 'state' && event.state === 'install' && ++installs === 2,
        );
        expect(await standings(other)).toEqual(['half-way', 'to-do', 'to-do', 'to-do', 'to-do']);

        await killed(one, ['resume', '--yes'], (event) => event.event === 'state' && event.state === 'move-in');
        expect(await standings(other)).toEqual(['done', 'half-way', 'to-do', 'to-do', 'to-do']);

        await killed(
          one,
          ['resume', '--yes'],
          (event) => event.event === 'note' && event.message.endsWith('3.13.7 → 4.2.5'),
        );
        expect(await standings(other)).toEqual(['done', 'done', 'done', 'to-do', 'to-do']);

        const ran = await other.start(['rolling-upgrade', 'resume', '--take-over', '--yes']).ended;
        expect(ran.code, toldBy(ran)).toBe(0);
      },
    });
  });
});

interface Status {
  readonly steps: readonly { readonly state: string; readonly standing: string }[];
}

/** Upgrades a new cluster with mirrored queues while messages flow. Prints the time and the publishers' longest gaps. */
async function underTraffic(lab: Lab, story: Record<'before' | 'upgrade', () => Promise<void>>): Promise<void> {
  const { hosts, username, password } = lab;
  const first = hosts[0] as LabHost;
  const ask = asAdministrator(lab, first);
  const brokerFor = (vhost: string) => ({ address: first.address, username, password, vhost });
  await setUp(lab, first);
  for (const vhost of vhosts) await publishAll(brokerFor(vhost), 'backlog', backlog);
  const clients = { addresses: hosts.map(({ address }) => address), username: 'app', password };
  const mirrored = [{ name: 'live', arguments: {} }];
  const lanes = [
    ...vhosts.map((vhost) => ({ vhost, queues: mirrored })),
    // This virtual host has no outage, so its gaps are those of the hops.
    { vhost: 'modern', queues: [{ name: 'live', arguments: { 'x-queue-type': 'quorum' } }] },
  ];
  const traffic = await Promise.all(lanes.map((lane) => startTraffic({ ...clients, ...lane })));
  const tell = async () => {
    await story.before();
    const begun = Date.now();
    await story.upgrade();
    process.stdout.write(`  the upgrade took ${Math.round((Date.now() - begun) / 1000)} s\n`);
  };
  const [told] = await Promise.allSettled([tell()]);
  const reports = (await Promise.all(traffic.map((lane) => lane.stop()))).flat();
  for (const [index, { confirmed, missing, duplicates, longestGap }] of reports.entries()) {
    const counts = `${confirmed} confirmed, ${missing.length} missing, ${duplicates} duplicates`;
    process.stdout.write(`  ${lanes[index]?.vhost}: ${counts}, longest gap ${longestGap} ms\n`);
  }
  if (told.status === 'rejected') throw told.reason;

  for (const [index, report] of reports.entries())
    expectServed(report, index < vhosts.length ? migrationGapLimit : gapLimit);
  for (const { confirmed } of reports) expect(confirmed).toBeGreaterThan(1000);
  for (const vhost of vhosts)
    expect(await countMessages(brokerFor(vhost), 'backlog', { expected: backlog, isStream: false })).toBe(backlog);
  for (const { address } of hosts) expect(await rabbitVersionAt(address)).toBe(newest);
  expect(await ask('GET', 'queues?columns=type&disable_stats=true')).toEqual(Array(5).fill({ type: 'quorum' }));
  expect(JSON.stringify(await ask('GET', 'policies'))).not.toMatch(/ha-mode|queue-master-locator/);
  expect(await ask('GET', 'policies/shop/ha')).toMatchObject({ 'apply-to': 'classic_queues' });
  expect(JSON.stringify(await ask('GET', 'global-parameters'))).not.toContain('rabbitctl');
}

async function setUp(lab: Lab, first: LabHost): Promise<void> {
  await lab.formCluster();
  const later = await Promise.all([
    packagesOf('3.12', '3.13'),
    packagesOf('3.12', '4.2'),
    packagesOf('trixie', 'forky'),
  ]);
  await publish(lab, [...new Set([...(await presentPackages('3.12')), ...later.flat()])]);
  const ask = asAdministrator(lab, first);
  for (const vhost of ['shop', 'modern']) await ask('PUT', `vhosts/${vhost}`);
  await ask('PUT', 'users/app', { password: lab.password, tags: '' });
  const mirroring = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };
  await ask('PUT', 'policies/%2F/ha', { pattern: '.*', definition: mirroring });
  const limited = { ...mirroring, 'max-length': 1_000_000, 'queue-master-locator': 'min-masters' };
  await ask('PUT', 'policies/shop/ha', { pattern: '.*', definition: limited });
  for (const vhost of [...vhosts, 'modern'].map(encodeURIComponent))
    await ask('PUT', `permissions/${vhost}/app`, { configure: '.*', write: '.*', read: '.*' });
  for (const vhost of vhosts.map(encodeURIComponent)) await ask('PUT', `queues/${vhost}/backlog`, { durable: true });
}
