import { expect, test, vi } from 'vitest';
import { path, versions } from '../../../src/checks/preflight/versions.ts';
import { member, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

// The tables know no untested series at present.
vi.mock('../../../src/versions/upgrade-path.ts', async (original) => ({
  ...(await original<object>()),
  isUntestedHop: (from: string, to: string) => from.startsWith('4.3.') && to.startsWith('4.4.'),
}));

const running = (...numbers: readonly string[]) =>
  survey(numbers.map((version, at) => member(`rabbit@mq${at + 1}`, { version })));

test.each([
  [['4.0.5', '4.0.5'], '4.0.9', 'ok: all run 4.0.5'],
  [['4.0.5', '4.0.9'], '4.0.9', 'ok: all run 4.0.5 and 4.0.9'],
  [['4.0.9', '4.0.9'], '4.0.9', 'ok: all run 4.0.9'],
  [
    ['4.0.5', '4.0.7'],
    '4.0.9',
    'blocker: members run 4.0.5 and 4.0.7: finish that upgrade first: rabbitctl rolling-upgrade --to 4.0.7',
  ],
  [['4.0.5', '4.0.7', '4.0.9'], '4.0.9', 'blocker: members run 4.0.5 and 4.0.7 and 4.0.9'],
] as const)('%j to %s', async (numbers, target, words) => {
  expect(verdictLines(await versions(running(...numbers), upgradeTo(target)))[0]).toContain(words);
});

test('allows a restart with mixed versions, and reports them', async () => {
  expect(verdictLines(await versions(running('4.0.5', '4.0.9'), restart()))).toEqual([
    'warning: members run 4.0.5 and 4.0.9: an upgrade is unfinished. Finish it soon: rabbitctl rolling-upgrade --to 4.0.9',
  ]);
});

test('reports a restart that would start a different version than the running one', async () => {
  const onDisk = (rabbitmq: string) => ({
    installed: { version: `${rabbitmq}-1`, rabbitmq, installedAt: 1, held: false, packages: [] },
  });
  expect(verdictLines(await versions(three(onDisk('4.0.9')), restart()))[0]).toBe(
    'warning rabbit@mq1: runs 4.0.5, but the package on disk is 4.0.9-1: a restart starts that version. To check that upgrade: rabbitctl rolling-upgrade --to 4.0.9 plan',
  );
  expect(verdictLines(await versions(three(onDisk('4.3.6')), restart()))[0]).toMatch(
    /^blocker rabbit@mq1: .*not supported\. Reinstall the package of 4\.0\.5 \[unsupported-path\]$/,
  );
});

test.each([
  [['4.0.5'], '4.0.9', /^ok: 4\.0\.5 → 4\.0\.9 is supported$/],
  [['4.0.5'], '4.0.5', /^ok/],
  [
    ['3.8.9'],
    '3.10.8',
    /^blocker: .*the supported path: 3\.8 → 3\.9 → 3\.10\n.* --to 3\.10\.8 --via auto plan \[unsupported-path\]$/,
  ],
  [['4.0.5'], '4.3.6', /^blocker: .*: 4\.0 → 4\.2 → 4\.3\n.*--via auto.* \[unsupported-path\]$/],
  [['4.1.8'], '4.3.5', /^blocker: .*: 4\.1 → 4\.2 → 4\.3\n.*--via auto.* \[unsupported-path\]$/],
  [['4.1.8'], '4.4.0', /^blocker: .*supported path: 4\.1 → 4\.2 → 4\.4\n.* \[unsupported-path\]$/],
  [['4.4.1'], '4.4.2', /^warning: changing or clearing a user's permissions/],
  [['4.4.2'], '4.4.3', /^ok/],
  [['4.4.0'], '4.99.0', /^blocker: 4\.4\.0 → 4\.99\.0 is unknown: .* \[unknown-series\]$/],
  [['4.0.5'], '4.99.0', /^blocker: .*unknown: 4\.0 → 4\.2 → 4\.4 → 4\.99\n.*--via auto.* \[unsupported-path\]$/],
  [['4.2.9', '4.3.6'], '4.99.0', /^blocker: .*not supported.*\n.* \[unsupported-path\]$/],
  [['4.0.9'], '4.0.5', /^blocker: 4\.0\.9 → 4\.0\.5 is a downgrade.*[^\]]$/],
  [['4.0.5', '4.0.9'], '4.0.7', /^blocker: 4\.0\.9 → 4\.0\.7 is a downgrade/],
  [['4.3.0'], '4.3.0-rc.1', /^blocker: .*downgrade/],
] as const)('path of %j to %s', async (numbers, target, words) => {
  expect(verdictLines(await path(running(...numbers), upgradeTo(target)))[0]).toMatch(words);
});

test.each([
  [{ trial: true }, /^warning: .*never been tested with the hop 4\.3 → 4\.4\. .*has passed its trial boot/],
  [{ trial: false }, /^blocker: .*never been tested.*no trial boot.*\[unknown-series\]$/],
  [{ trial: true, byEngine: true }, /^blocker: .*never been tested.*\[unknown-series\]$/],
] as const)('the untested hop with %j', async (options, words) => {
  const [first, ...caveats] = verdictLines(await path(running('4.3.6'), upgradeTo('4.4.0', options)));
  expect(first).toMatch(words);
  expect(caveats.join()).toMatch(/AMQP 1\.0 sections.*4\.3\.7 first/);
});

test('a restart does not take the untested hop', async () => {
  const installed = { version: '4.4.0-1', rabbitmq: '4.4.0', installedAt: 1, held: false, packages: [] };
  const [line] = verdictLines(await versions(three({ version: '4.3.6', installed }), restart()));
  expect(line).toMatch(/^blocker rabbit@mq1: .*never been tested.*\[unsupported-path\]$/);
});

test('--allow-unsupported-path also covers an unknown series', async () => {
  const [verdict] = await path(running('4.4.0'), upgradeTo('4.99.0', { overrides: ['unsupported-path'] }));
  expect(verdict?.override).toBe('unsupported-path');
});

test('3.13 with Khepri has no upgrade path', async () => {
  const flags = [{ name: 'khepri_db', state: 'enabled', stability: 'experimental' }];
  expect(verdictLines(await path(three({ version: '3.13.7' }, { flags }), upgradeTo('4.2.10')))[0]).toMatch(
    /^blocker: .*khepri_db/,
  );
  expect(verdictLines(await path(three({ version: '3.13.7' }), upgradeTo('4.2.10')))[0]).not.toMatch(/^blocker/);
});

test('a lower revision of the same RabbitMQ', async () => {
  const facts = (has: string, candidate: string) =>
    three({ candidate, installed: { version: has, rabbitmq: '4.0.5', installedAt: 1, held: false, packages: [] } });
  const judge = async (has: string, candidate: string) =>
    verdictLines(await path(facts(has, candidate), upgradeTo(candidate)))[0];
  expect(await judge('4.0.5-6+deb13u2', '4.0.5-6')).toMatch(
    /^blocker rabbit@mq1: 4\.0\.5-6\+deb13u2 → 4\.0\.5-6 is a downgrade of the package/,
  );
  expect(await judge('4.0.5-6+deb13u2 (half-configured)', '4.0.5-6')).toMatch(/^blocker/);
  expect(await judge('4.0.5-6', '4.0.5-6+deb13u2')).toMatch(/^ok/);
});

test('a restart has no upgrade path', async () => {
  expect(await path(three(), restart())).toEqual([]);
});
