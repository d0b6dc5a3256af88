import { expect, test } from 'vitest';
import { flags } from '../../../src/checks/preflight/features.ts';
import { khepri, retainedLoss } from '../../../src/checks/preflight/khepri.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { NotPermitted } from '../../../src/errors.ts';
import { member, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const flag = (name: string, state: string, stability = 'stable') => ({ name, state, stability });
const judge = async (version: string, target: string | undefined, ...known: readonly ReturnType<typeof flag>[]) =>
  verdictLines(await flags(three({ version }, { flags: known }), target === undefined ? restart() : upgradeTo(target)));

test('passes if all stable flags are enabled, and ignores experimental flags', async () => {
  expect(await judge('4.0.5', '4.0.9', flag('a', 'enabled'), flag('khepri_db', 'disabled', 'experimental'))).toEqual([
    'ok: every stable feature flag is on',
  ]);
});

test('names a disabled stable flag and the command to enable it', async () => {
  expect(await judge('4.0.5', '4.0.9', flag('a', 'disabled'), flag('b', 'disabled'))).toEqual([
    'blocker: stable feature flags are off: a, b\nTurn them on when all nodes are up:\nrabbitctl enable_feature_flag a\nrabbitctl enable_feature_flag b [flags-off]',
  ]);
  expect(await judge('4.0.5', undefined, flag('a', 'disabled'))).toEqual([expect.stringMatching(/^warning: stable/)]);
});

test('blocks on disabled flags that the target requires', async () => {
  expect(await judge('4.2.8', '4.3.5', flag('rabbitmq_4.2.0', 'disabled'), flag('a', 'disabled'))).toEqual([
    expect.stringMatching(
      /^blocker: 4\.3\.5 requires feature flags that are off: rabbitmq_4\.2\.0\. .*\[flags-off\]$/s,
    ),
    expect.stringMatching(/^blocker: stable feature flags are off: a\n/),
  ]);
});

test('blocks without an override if the target would take the Mnesia metadata from all nodes', async () => {
  expect(await judge('4.1.8', '4.3.5', flag('khepri_db', 'disabled', 'experimental'))).toEqual([
    expect.stringMatching(
      /^blocker: 4\.3\.5 keeps metadata only in Khepri.*enable_feature_flag --experimental khepri_db$/s,
    ),
  ]);
});

test('does not require flags of the newer version in a partly upgraded cluster', async () => {
  const members = [member('rabbit@mq1', { version: '4.0.5' }), member('rabbit@mq2', { version: '4.1.8' })];
  const mixed = survey(members, { flags: [flag('rabbitmq_4.1.0', 'disabled')] });
  expect(verdictLines(await flags(mixed, upgradeTo('4.1.8')))).toEqual([expect.stringMatching(/^ok/)]);
});

test('does not assume that unreadable flags are enabled', async () => {
  const error = new NotPermitted('mon may not', { hint: 'the tag administrator' });
  const unknown = three({}, { flags: undefined, problems: [{ what: 'flags', error }] });
  expect(verdictLines(await flags(unknown, upgradeTo('4.0.9')))).toEqual([
    'blocker: could not be checked: mon may not\nthe tag administrator',
  ]);
});

test('4.2 without Khepri can take a patch, and the advice says that Khepri cannot be undone', async () => {
  expect(await judge('4.2.5', '4.2.6', flag('khepri_db', 'disabled'))).toEqual([
    expect.stringMatching(/^warning: .*cannot be undone.*enable_feature_flag khepri_db$/s),
  ]);
});

test('flags that a finished upgrade left off do not block its repetition', async () => {
  const finished = three({ version: '4.2.5', candidate: '4.2.5-1' }, { flags: [flag('rabbitmq_4.2.0', 'disabled')] });
  expect(verdictLines(await flags(finished, upgradeTo('4.2.5')))).toEqual([expect.stringMatching(/^warning: stable/)]);
});

test.each([
  ['3.11.28', '3.12.13', /^warning: --khepri has no effect/],
  ['3.12.13', '3.13.7', /^blocker: 3.13.7 with Khepri can never be upgraded to 4.x.*omit --khepri$/],
  [
    '3.13.7',
    '4.2.5',
    /^blocker: enabling khepri_db deletes MQTT's retained messages: rabbit@mq1 has an unknown number/,
  ],
])('--khepri from %s to %s', async (version, target, verdict) => {
  expect(verdictLines(await khepri(three({ version }), upgradeTo(target, { khepri: true })))).toEqual([
    expect.stringMatching(verdict),
    ...(target === '4.2.5' ? [expect.stringMatching(/^warning: .*can stall/)] : []),
  ]);
  expect(await khepri(three({ version }), upgradeTo(target))).toEqual([]);
});

test('never advises enabling Khepri on 3.13', async () => {
  const [verdict] = await judge('3.13.7', '4.3.6', flag('khepri_db', 'disabled', 'experimental'));
  expect(verdict).toContain('Upgrade to 4.2 first');
  expect(verdict).not.toContain('enable_feature_flag');
});

test.each([
  [{ code: 0, stdout: '0\n' }, []],
  [{ code: 0, stdout: '2\n' }, ['rabbit@mq3 has 2 retained messages']],
  [{ code: 70 }, ['rabbit@mq3 has an unknown number']],
])('retained messages that the nodes count as %j', async (answer, texts) => {
  const found = await retainedLoss(three({ tools: { eval: answer } }).members.map(({ member }) => member));
  expect(found.map((one) => toStored({ check: 'khepri', ...one }))).toEqual(
    texts.map((text) => ({
      check: 'khepri',
      level: 'blocker',
      override: 'retained-loss',
      message: expect.stringContaining(text),
    })),
  );
});
