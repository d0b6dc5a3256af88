import { expect, test } from 'vitest';
import { erlang } from '../../src/checks/preflight/erlang.ts';
import { flags } from '../../src/checks/preflight/features.ts';
import { toStored } from '../../src/checks/preflight/verdict.ts';
import { initialProgress } from '../../src/checks/survey/survey.ts';
import { createClusterSpec } from '../../src/operations/create-cluster/spec.ts';
import { rollingUpgradeChecks } from '../../src/operations/rolling-upgrade/checks.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../../src/operations/rolling-upgrade/options.ts';
import { allAtOnceChecks } from '../../src/operations/upgrade-all-at-once/checks.ts';
import { planText } from '../../src/runs/progress/plan-text.ts';
import { type Facts, member, survey, three, verdictLines } from '../checks/preflight/surveys.ts';
import { specs } from './specs.ts';

const optionsOf = (more: Partial<UpgradeFlags> = {}) =>
  upgradeOptionsOf({ 'feature-flags': 'ask', erlang: '27', ...more });
const parts = (version: string) => ['erlang-base', 'erlang-ssl'].map((name) => ({ name, version }));
const [old, wanted] = [parts('1:26.2.5-1'), parts('1:27.3.4-1')];

/** The broker started at 100, on Erlang 26.2.5. */
const having = (packages: typeof old, erlangInstalledAt = 50): Facts => ({
  candidate: '4.0.5-1',
  erlang: wanted,
  installed: { version: '4.0.5-1', rabbitmq: '4.0.5', installedAt: 50, erlangInstalledAt, held: false, packages },
});

test.each([
  ['the old Erlang', 'to-do', having(old)],
  ['a part of the new one', 'to-do', having(wanted.slice(0, 1))],
  ['both, after an interrupted rpm', 'to-do', having([...old, ...wanted])],
  ['no offer of the new one', 'to-do', { ...having(old), erlang: undefined }],
  ['the new one since after its start', 'half-way', having(wanted, 200)],
  ['the new one since before its start', 'done', having(wanted)],
])('a node with %s is %s', (_, standing, facts) => {
  expect(initialProgress(member('rabbit@mq1', facts), optionsOf())).toBe(standing);
});

test('blocks a node that does not run the Erlang of its package', async () => {
  expect(verdictLines(await erlang(three(having(wanted)), optionsOf()))[0]).toMatch(
    /^blocker .*runs Erlang 26.2.5, not 27.3.4/,
  );
  expect(await erlang(three(having(wanted, 200)), optionsOf())).toMatchObject([{ level: 'ok' }]);
});

test('warns if the hosts get different versions', async () => {
  const members = [wanted, parts('1:27.2-1')].map((packages, at) => member(`rabbit@mq${at}`, having(packages, 200)));
  expect(verdictLines(await erlang(survey(members), optionsOf()))[0]).toMatch(/^warning: .*27.2 and 27.3.4/);
});

test.each([rollingUpgradeChecks, allAtOnceChecks])('never starts another RabbitMQ: %#', async ({ versions }) => {
  expect((await versions?.(three({ ...having(old), version: '4.0.4' }), optionsOf()))?.map(toStored)).toMatchObject([
    { level: 'blocker', message: expect.stringMatching(/--to 4.0.5 --erlang 27 plan$/) },
  ]);
});

test('neither needs nor enables feature flags, unless asked to', async () => {
  const off = three(having(old), { flags: [{ name: 'new_flag', state: 'disabled', stability: 'stable' }] });
  expect(await flags(off, optionsOf())).toMatchObject([{ level: 'warning' }]);
  const given: Partial<UpgradeFlags>[] = [{}, { 'feature-flags': 'enable' }, { to: '4.0.9' }];
  expect(given.map((more) => optionsOf(more).featureFlags)).toEqual(['leave', 'enable', 'ask']);
});

test('the plan shows the change of Erlang', () => {
  const versions = { from: '4.0.5', installed: '4.0.5-1', candidate: '4.0.5-1', packages: old, erlang: wanted };
  const node = { name: 'rabbit@mq1', standing: 'to-do', changes: [], leaders: 0, held: false, ...versions } as const;
  expect(
    planText(specs.upgrade, { cluster: 'prod', options: optionsOf(), nodes: [node], members: [node.name] }, []),
  ).toMatch(/^rolling-upgrade of prod to Erlang 27: .*4.0.5 +Erlang 26.2.5 → 27.3.4/s);
});

test('refuses --erlang where it cannot work', () => {
  for (const word of ['', 'latest', '27.*']) expect(() => optionsOf({ erlang: word })).toThrow('takes a version');
  expect(() => optionsOf({ packages: 'command' })).toThrow('needs apt or dnf');
  expect(() => createClusterSpec.options({ erlang: '27' }, ['a', 'b'])).toThrow('needs --install');
});
