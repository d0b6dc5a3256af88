import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { capacity, disk } from '../../../src/checks/preflight/capacity.ts';
import { member, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const using = (...used: readonly number[]) => {
  const view = used.map((mem_used, at) => ({
    name: `rabbit@mq${at}`,
    mem_used,
    mem_limit: 100,
    fd_used: 1,
    fd_total: 100,
  }));
  return survey(view.map(({ name }) => member(name, { view })));
};

test.each([
  [[40, 40, 40], /^ok/],
  [[60, 60, 60], /^warning: with one node down the others would use 90 % of their memory\. /],
  [[90, 90, 90], /^blocker: .*135 %.* \[low-capacity\]$/],
])('three nodes that use %j of 100 each', async (used, words) => {
  expect(verdictLines(await capacity(using(...used), restart()))[0]).toMatch(words);
});

test('skips a single node, and does not pass without statistics', async () => {
  expect(await capacity(using(90), restart())).toEqual([]);
  expect(verdictLines(await capacity(three(), restart()))[0]).toMatch(/^warning: not checked: .* memory of rabbit@mq1/);
});

const room = { data: 500e6, free: 1e12, freeForPackages: 1e12, isHere: true, canBeKept: true };
const judge = async (facts: object, target: string, more = {}) =>
  verdictLines(
    await disk(three({ candidate: `${target}-1`, disk: { ...room, ...facts } }), upgradeTo(target, more)),
  )[0];

test('checks disk space for packages', async () => {
  expect(await judge({}, '4.0.9')).toBe('ok: every disk has enough free space');
  expect(await judge({ freeForPackages: 50.9e6 }, '4.0.9')).toMatch(
    /^blocker rabbit@mq1: 50 MB are free for packages, 300 MB are needed.* \[small-disk\]$/,
  );
});

test('checks disk space for the data copy before a new series', async () => {
  expect(await judge({ free: 400e6 }, '4.1.8')).toMatch(/^blocker rabbit@mq1: its data takes 500 MB.*\[small-disk\]$/);
  expect(await judge({ free: 400e6 }, '4.0.9')).toMatch(/^ok/);
  expect(await judge({ free: 400e6 }, '4.1.8', { packages: 'command' })).toMatch(/^ok/);
});

test('the copy must leave the free space below which RabbitMQ blocks publishers', async () => {
  expect(await judge({ free: 900e6, freeLimit: 300e6 }, '4.1.8')).toMatch(/^ok/);
  expect(await judge({ free: 900e6, freeLimit: 500e6 }, '4.1.8')).toMatch(
    /^blocker rabbit@mq1: .*With less than 500 MB free \(disk_free_limit\) RabbitMQ blocks publishers.*\[small-disk\]$/,
  );
});

test('checks local disk space for all backups', async () => {
  const backups = { backupDir: join(tmpdir(), 'not', 'there', 'yet'), coldBackup: true };
  expect(await judge({}, '4.0.9', backups)).toMatch(/^ok/);
  expect(await judge({ data: 1e15 }, '4.0.9', backups)).toMatch(
    /^blocker: .*choose another --backup-dir \[small-disk\]$/,
  );
  expect(await judge({ data: undefined }, '4.0.9', backups)).toMatch(/^warning rabbit@mq1: the size of its data/);
});

test('does not pass an unchecked disk', async () => {
  expect(await disk(three({ disk: undefined }), upgradeTo('4.0.9'))).toMatchObject([
    { level: 'warning', unchecked: true },
  ]);
  expect(String(await judge({ data: undefined }, '4.1.0'))).toMatch(/not checked: the size of its data/);
});

test('moved data needs an override only if no copy fits beside it', async () => {
  const moved = { directory: '/srv/rabbitmq/rabbit@mq1', flagsFile: '/srv/rabbitmq/rabbit@mq1-feature_flags' };
  expect(await judge({ canBeKept: false, freeLimit: 1, moved }, '4.1.8')).toMatch(/^ok/);
  expect(await judge({ canBeKept: false, freeLimit: 1 }, '4.1.8')).toMatch(/cannot keep a copy.*\[no-way-back\]$/);
});
