import { expect, test } from 'vitest';
import { erlang } from '../../../src/checks/preflight/erlang.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { type Facts, restart, three, upgradeTo, verdictLines } from './surveys.ts';

const runs = (version: string): Facts => ({ overview: { rabbitmq_version: '4.0.5', erlang_version: version } });
const brings = (from: string, to: string): Facts => ({
  candidate: '4.3.6-1',
  changes: [
    { name: 'rabbitmq-server', from: '4.2.9-1', to: '4.3.6-1' },
    { name: 'erlang-base', from, to },
  ],
});

test.each([
  [runs('27.3.4.1'), '4.0.9', /^ok: Erlang 27\.3\.4\.1 is supported by 4\.0\.9$/],
  [
    runs('28.1'),
    '4.0.9',
    /^warning rabbit@mq1: RabbitMQ 4\.0\.9 supports Erlang 26\.2 to 27, not 28\.1, which is already running$/,
  ],
  [
    { ...runs('27.3'), ...brings('1:27.3-1', '1:30.1+dfsg-1') },
    '4.3.6',
    /^blocker rabbit@mq1: .*Erlang 27 to 28, not 30\.1, which the upgrade would install.* \[unsupported-erlang\]$/,
  ],
  [
    { ...runs('26.2.5'), ...brings('1:26.2.5-1', '1:27.3.4-1') },
    '4.3.6',
    /^ok: Erlang 27\.3\.4 is supported by 4\.3\.6$/,
  ],
  [{ ...runs('30.1'), ...brings('1:30.1-1', '1:30.1-2') }, '4.3.6', /^warning .*which is already running$/],
  [runs('27.3'), '5.0.0', /^warning: rabbitctl does not know which Erlang versions RabbitMQ 5\.0\.0 supports$/],
  [
    { ...runs('27.3'), ...brings('1:27.3-1', '1:29.1.1+dfsg-1') },
    '4.3.6',
    /^warning .*27 to 28 for 4\.3\.6, not 29\.1\.1, although Debian/,
  ],
  [{ ...runs('27.3'), ...brings('1:27.3-1', '1:28.1-1') }, '4.3.6', /^ok/],
  [
    { ...runs('27.3'), ...brings('1:27.3-1', '1:30.1-1'), candidate: '4.3.10-1' },
    '4.3.10',
    /^warning .*last known patch, 4\.3\.9/,
  ],
  [
    { ...runs('26.2.5'), changes: [{ name: 'erlang-erts', from: '26.2.5-1.fc41', to: '28.1-1.fc43' }] },
    '4.0.9',
    /^blocker .*not 28\.1/,
  ],
  [runs('26.1'), '4.3.2', /^warning .*already running$/],
] as const)('%#', async (facts, target, words) => {
  expect(verdictLines(await erlang(three(facts), upgradeTo(target)))[0]).toMatch(words);
});

test('a restart changes no Erlang, unless another one was installed meanwhile', async () => {
  expect(await erlang(three(runs('28.1')), restart())).toEqual([]);
  const onDisk = { ...runs('27.3.4.1'), installed: installed('1:29.1.1+dfsg-1') };
  expect(verdictLines(await erlang(three(onDisk), restart()))[0]).toMatch(
    /^blocker rabbit@mq1: RabbitMQ 4\.0\.5 supports .*not 29\.1\.1, which is installed and takes effect at the next start.* \[unsupported-erlang\]$/,
  );
  expect(await erlang(three({ ...runs('28.1'), installed: installed('1:28.1-2') }), restart())).toEqual([]);
});

test('an upgrade starts the Erlang that was installed meanwhile', async () => {
  const onDisk = { ...runs('27.3.4.1'), installed: installed('1:29.1.1+dfsg-1') };
  expect(verdictLines(await erlang(three(onDisk), upgradeTo('4.0.9')))[0]).toMatch(
    /^blocker rabbit@mq1: .*not 29\.1\.1/,
  );
});

function installed(erlangBase: string): NonNullable<Facts['installed']> {
  const packages = [{ name: 'erlang-base', version: erlangBase }];
  return { version: '4.0.5-1', rabbitmq: '4.0.5', installedAt: 0, held: false, packages };
}

test('skips a node without a turn', async () => {
  expect(await erlang(three(runs('28.1')), upgradeTo('4.0.9', { nodes: [] }))).toEqual([]);
});

test.each(['4.2.9', '4.3.3', '4.3.99', '5.0.0'])('no option starts %s on Erlang 26', async (target) => {
  const [verdict] = (await erlang(three(runs('26.2.5.11')), upgradeTo(target))).map(toStored);
  expect(verdict).toMatchObject({ level: 'blocker', message: expect.stringContaining('needs 27.0 or later') });
  expect(verdict?.override).toBeUndefined();
});

test('an old Erlang can be overridden if another one may run the broker', async () => {
  const blocker = { level: 'blocker', override: 'unsupported-erlang' };
  expect((await erlang(three(runs('26.2.5')), upgradeTo('4.2.9', { packages: 'command' })))[0]).toMatchObject(blocker);
  expect((await erlang(three({ ...runs('27.3'), installed: installed('1:25.2-1') }), restart()))[0]).toMatchObject(
    blocker,
  );
});

test('sees the Erlang package that replaces another', async () => {
  const changes = [
    { name: 'esl-erlang', from: '1:26.2.5-1', to: undefined },
    { name: 'erlang-base', from: undefined, to: '1:27.3.4-1' },
  ];
  expect(verdictLines(await erlang(three({ ...runs('26.2.5'), changes }), upgradeTo('4.2.9')))).toEqual([
    'ok: Erlang 27.3.4 is supported by 4.2.9',
  ]);
});

test('every rolling run warns of Erlang releases that are too far apart', async () => {
  const linesOf = async (...args: Parameters<typeof erlang>) => verdictLines(await erlang(...args)).join('\n');
  const jump = three({ ...runs('26.2.5'), ...brings('1:26.2.5-1', '1:29.1.1-1') });
  expect(await linesOf(jump, upgradeTo('4.3.6'))).toMatch(
    /Erlang 26 and 29 side by side.*rolling-upgrade --erlang 27$/m,
  );
  expect(await linesOf(jump, upgradeTo('4.3.6', { kind: 'upgrade-all-at-once' }))).not.toContain('side by side');
  expect(await linesOf(three({ ...runs('26.2.5'), installed: installed('1:29.1.1-1') }), restart())).toContain(
    '26 and 29',
  );
  const near = three({ ...runs('27.3'), ...brings('1:27.3-1', '1:29.1.1-1') });
  expect(await linesOf(near, upgradeTo('4.3.6'))).not.toContain('side by side');
});
