import { expect, it, vi } from 'vitest';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../../src/errors.ts';
import type { InstalledPackages, Package } from '../../../src/machines/packages/package-manager.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../../../src/operations/rolling-upgrade/options.ts';
import { forecastHops } from '../../../src/operations/upgrade-via/forecast.ts';
import { versionsBetween } from '../../../src/operations/upgrade-via/route.ts';

const installed = {
  version: '3.12.13',
  packages: [{ name: 'erlang-base', version: '25.3' }],
} as unknown as InstalledPackages;

vi.mock('../../../src/checks/survey/take-survey.ts', async (original) => {
  const real = await original<typeof import('../../../src/checks/survey/take-survey.ts')>();
  const takeSurvey = async (_: Cluster, [member]: readonly Member[], options: RunOptions) => {
    const planned = await real.planPackages(member as Member, installed, options.target ?? '', options);
    return {
      members: [{ member, installed, candidate: options.target, problems: [], ...planned }],
    } as unknown as Survey;
  };
  return { ...real, takeSurvey };
});

const offered = ['3.11.10', '3.11.28', '3.12.13', '3.13.2', '3.13.7', '4.0.9', '4.2.5', '4.3.6'];

it('leaves out 4.3 between 4.2 and 4.4', () => {
  expect(versionsBetween(['3.13.7'], '4.4.1', offered)).toEqual(['4.2.5']);
  expect(versionsBetween(['4.2.5'], '4.4.1', offered)).toEqual([]);
  // A hop to 4.3 that has begun is finished first.
  expect(versionsBetween(['4.2.5', '4.3.6'], '4.4.1', offered)).toEqual(['4.3.6']);
});

it.each([
  ['3.11.10', ['3.11.28', '3.12.13', '3.13.7', '4.2.5', '4.4.2']],
  ['4.0.5', ['4.2.5', '4.4.2']],
  ['4.3.0', ['4.4.2']],
  ['4.4.0', []],
  ['4.98.0', []],
])('leads from %s to an unknown series through all known hops', (from, between) => {
  for (const to of ['4.99.0', '9.0.0']) expect(versionsBetween([from], to, [...offered, to])).toEqual(between);
});

it.each([
  [['3.12.13'], '4.3.6', ['3.13.7', '4.2.5']],
  [['3.13.2'], '4.2.5', []],
  [['3.11.10'], '3.13.7', ['3.11.28', '3.12.13']],
  [['3.13.7', '4.0.5'], '4.3.6', ['4.0.5', '4.2.5']],
  [['4.2.5', '4.3.6'], '4.3.6', []],
  [['3.9.29'], '3.11.28', ['3.10.25']],
  [['4.3.6'], '4.2.5', []],
])('from %j to %s, auto goes through %j', (running, to, between) => {
  expect(versionsBetween(running, to, offered)).toEqual(between);
});

const optionsOf = (flags: Partial<UpgradeFlags>) => upgradeOptionsOf({ to: '4.3.6', ...flags });

it('--migrate-queues alone makes a way with one hop', () => {
  expect(optionsOf({ 'migrate-queues': true })).toMatchObject({ kind: 'upgrade-via', via: [], migrateQueues: true });
  expect(optionsOf({ via: 'auto' })).toMatchObject({ migrateQueues: false, khepri: false });
});

it.each<[Partial<UpgradeFlags>, string]>([
  [{ to: undefined, erlang: '27' }, 'needs --to'],
  [{ nodes: ['mq1'] }, '--nodes'],
  [{ 'all-at-once': true }, '--all-at-once'],
  [{ 'feature-flags': 'leave' }, '--feature-flags leave'],
  [{ packages: 'command' }, 'needs apt or dnf'],
  [{ via: ['4.2.5', '3.13.7'] }, 'rising order'],
  [{ via: ['4.3.6-1'] }, 'rising order'],
])('--via refuses %j', (flags, message) => {
  expect(() => optionsOf({ via: 'auto', ...flags })).toThrow(message);
});

/** Like apt, keeps the installed Erlang if the package accepts it, and otherwise considers only the newest. */
function machineWith(erlangs: readonly string[]): Member {
  const accepts: Record<string, readonly number[]> = { '3.13.7': [26], '4.2.5': [26, 27, 28], '4.3.6': [29] };
  const changes = async (version: string, [named]: readonly Package[] = []) => {
    const to = named?.version ?? erlangs.at(-1) ?? '';
    if (!accepts[version]?.includes(Number.parseInt(to, 10))) throw new CheckFailed('unmet dependencies');
    return [
      { name: 'rabbitmq-server', from: '3.12.13', to: version },
      { name: 'erlang-base', from: '25.3', to },
    ];
  };
  const packages = {
    ...{ changes, candidate: async (target: string) => target, pinnedDowngrades: async () => [] },
    erlangOffers: async () => erlangs.map((version) => ({ name: 'erlang-base', version })),
  };
  return { node: { name: 'rabbit@mq1' }, packages } as unknown as Member;
}

it.each([
  [
    ['26.2.5', '27.3.4', '29.1'],
    ['3.13.7', '4.2.5'],
    ['26.2.5', '26.2.5'],
  ],
  [
    ['26.2.5', '27.3.4', '29.1'],
    ['3.13.7', '4.2.5', '4.3.6'],
    ['26.2.5', '27.3.4 by --erlang 27', '29.1'],
  ],
  [
    ['26.2.5', '29.1'],
    ['3.13.7', '4.2.5', '4.3.6'],
    ['26.2.5', '26.2.5', '29.1'],
  ],
])('with Erlang %j on offer, the hops %j get %j', async (erlangs, targets, expected) => {
  const hops = await forecastHops(
    {} as Cluster,
    [machineWith(erlangs)],
    targets.map((to) => optionsOf({ to })),
  );
  expect(
    hops.map(({ erlang, options }) => (options.erlang ? `${erlang} by --erlang ${options.erlang}` : erlang)),
  ).toEqual(expected);
});
