import { expect, test } from 'vitest';
import { resolveThreshold } from '../../../src/config/health-thresholds.ts';
import { failed, findingLines, healthOf, notFound, three, usualLimits } from '../clusters.ts';

test('reports an alarm once, without an extra threshold finding', async () => {
  const reason = 'There are alarms in effect in the cluster';
  const answers = { 'GET health/checks/alarms': failed({ reason, alarms: [{ node: three[1], resource: 'memory' }] }) };
  const report = await healthOf([{ answers }, { answers, row: { mem_used: 300, mem_limit: 100, mem_alarm: true } }]);
  expect(findingLines(report)).toEqual([
    'critical alarms rabbit@mq2: has a memory alarm: publishers are blocked in the whole cluster',
  ]);
  expect(report.findings[0]?.advice).toContain('memory_breakdown');
});

test('recognises the name that nodes use for a disk alarm', async () => {
  const answers = { 'GET health/checks/alarms': failed({ alarms: [{ node: three[1], resource: 'disk space' }] }) };
  expect(findingLines(await healthOf([{ answers }, { row: { disk_free: 1, disk_free_limit: 2 } }]))).toEqual([
    'critical alarms rabbit@mq2: has a disk alarm: publishers are blocked in the whole cluster',
  ]);
});

test('reads alarms from the node rows before 3.8.10', async () => {
  const row = { disk_free_alarm: true, disk_free: 0, disk_free_limit: 50e6 };
  const answers = { 'GET health/checks/alarms': notFound };
  expect(findingLines(await healthOf([{ row, answers }, { answers }, { answers }]))).toEqual([
    'critical alarms rabbit@mq1: has a disk alarm: publishers are blocked in the whole cluster',
  ]);
});

test.each([
  [{ mem_used: 80, mem_limit: 100 }, []],
  [{ mem_used: 81, mem_limit: 100 }, ['warning memory rabbit@mq1: uses 81 % of its memory limit (more than 80 %)']],
  [{ mem_used: 96, mem_limit: 100 }, ['critical memory rabbit@mq1: uses 96 % of its memory limit (more than 95 %)']],
  [
    { fd_used: 850, fd_total: 1000 },
    ['warning file-descriptors rabbit@mq1: uses 85 % of its file descriptors (more than 80 %)'],
  ],
  [{ fd_used: 850, fd_total: 'unknown' }, []],
  [
    { disk_free: 600e6, disk_free_limit: 50e6 },
    ['warning disk rabbit@mq1: has 550 MB of disk left until publishers are blocked (less than 1,024 MB)'],
  ],
  [
    { disk_free: 100e6, disk_free_limit: 50e6 },
    ['critical disk rabbit@mq1: has 50 MB of disk left until publishers are blocked (less than 128 MB)'],
  ],
  [
    { disk_free: 49e6, disk_free_limit: 50e6 },
    [
      'critical disk rabbit@mq1: has no disk space left above the limit at which publishers are blocked (less than 128 MB)',
    ],
  ],
  [{ mem_used: undefined, disk_free: undefined, fd_used: undefined }, []],
] as const)('%j', async (row, lines) => {
  expect(findingLines(await healthOf([{ row }]))).toEqual(lines);
});

test('applies custom thresholds', async () => {
  const limits = { ...usualLimits, memory: resolveThreshold('memory', [10]) };
  expect(findingLines(await healthOf([{ row: { mem_used: 20, mem_limit: 100 } }], { limits }))).toEqual([
    'warning memory rabbit@mq1: uses 20 % of its memory limit (more than 10 %)',
  ]);
  const off = { ...usualLimits, memory: resolveThreshold('memory', []) };
  expect(findingLines(await healthOf([{ row: { mem_used: 99, mem_limit: 100 } }], { limits: off }))).toEqual([]);
});

test('reports connection churn per node', async () => {
  const row = { connection_created_details: { rate: 150.2 }, channel_created_details: { rate: 3 } };
  expect(findingLines(await healthOf([{ row }]))).toEqual([
    'warning connection-churn rabbit@mq1: has 150.2 new connections a second (more than 100 a second)',
  ]);
});

test.each([
  ['memory', 'mem_used'],
  ['memory', 'mem_limit'],
  ['disk', 'disk_free'],
  ['disk', 'disk_free_limit'],
  ['file-descriptors', 'fd_used'],
  ['file-descriptors', 'fd_total'],
  ['connection-churn', 'connection_created_details'],
  ['channel-churn', 'channel_created_details'],
])('%s is not checked without a number in %s', async (check, field) => {
  for (const missing of [undefined, null, 'unknown']) {
    const report = await healthOf([{ row: { [field]: missing } }], { skip: ['memory-limit'] });
    expect(report.notChecked).toMatchObject([{ check, node: 'rabbit@mq1' }]);
    expect(report.passed).not.toContain(check);
  }
});

test('advises freeing space before a lower disk limit', async () => {
  const answers = { 'GET health/checks/alarms': failed({ alarms: [{ node: three[0], resource: 'disk' }] }) };
  const { findings } = await healthOf([{ answers }]);
  expect(findings[0]?.advice).toMatch(/^Free up space.*\n.*only buys time.*set_disk_free_limit BYTES$/m);
});

test.each([
  ['reserved_unallocated', true],
  ['binary', false],
])('explains reserved_unallocated only if it is shown: %s', async (part, isExplained) => {
  const answers = {
    'GET health/checks/alarms': failed({ alarms: [{ node: three[0], resource: 'memory' }] }),
    'GET nodes/rabbit%40mq1': { memory: { [part]: 92e6, total: { rss: 92e6 } } },
  };
  const { findings } = await healthOf([{ answers }], { diagnoses: true, apiOnly: true });
  expect(findings[0]?.advice).toContain(`${part} 92 MB`);
  expect(findings[0]?.advice.includes('reserved_unallocated is memory')).toBe(isExplained);
});
