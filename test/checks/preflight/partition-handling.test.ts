import { expect, test } from 'vitest';
import { partitionHandling } from '../../../src/checks/preflight/settings.ts';
import { member, restart, survey, verdictLines } from './surveys.ts';

const files = (conf: string, terms = '') => ({
  files: { 'rabbitmq.conf': conf, 'advanced.config': terms, enabled_plugins: '[rabbitmq_management].' },
});
const cluster = (size: number, facts: Parameters<typeof member>[1], flags: readonly object[] = []) =>
  survey(
    Array.from({ length: size }, (_, index) => member(`rabbit@mq${index + 1}`, facts)),
    { flags } as Parameters<typeof survey>[1],
  );
const minority = 'cluster_partition_handling = pause_minority';
const listed = (...names: readonly string[]) =>
  ['cluster_partition_handling = pause_if_all_down', 'cluster_partition_handling.pause_if_all_down.recover = ignore']
    .concat(names.map((name, index) => `cluster_partition_handling.pause_if_all_down.nodes.${index + 1} = ${name}`))
    .join('\n');

test.each([
  ['pause_minority of two', 2, files(minority), ['rabbit@mq1', 'rabbit@mq2']],
  [
    'the same in advanced.config',
    2,
    files('', '[{rabbit, [{cluster_partition_handling, pause_minority}]}].'),
    ['rabbit@mq1', 'rabbit@mq2'],
  ],
  ['advanced.config says otherwise', 2, files(minority, '[{rabbit, [{cluster_partition_handling, autoheal}]}].'), []],
  ['pause_minority of three', 3, files(minority), []],
  ['nothing set', 2, files(''), []],
  ['one that all others need', 3, files(listed('rabbit@mq2')), ['rabbit@mq2']],
  ['two of which one is enough', 3, files(listed('rabbit@mq2', 'rabbit@mq3')), []],
  [
    'listed in advanced.config',
    3,
    files('', "[{rabbit, [{cluster_partition_handling, {pause_if_all_down, ['rabbit@mq3'], autoheal}}]}]."),
    ['rabbit@mq3'],
  ],
])('%s', async (_, size, facts, wanted) => {
  const found = verdictLines(await partitionHandling(cluster(size, facts), restart()));
  const blocked = found.filter((line) => line.startsWith('blocker'));
  expect(blocked.map((line) => /^blocker (\S+):/.exec(line)?.[1])).toEqual(wanted);
  for (const line of blocked) expect(line).toMatch(/\[unavailable-queues\]$/);
});

test('ignores the setting with Khepri', async () => {
  const khepri = [{ name: 'khepri_db', state: 'enabled' }];
  expect(await partitionHandling(cluster(2, files(minority), khepri), restart())).toEqual([]);
  expect(await partitionHandling(cluster(2, { ...files(minority), version: '4.3.5' }), restart())).toEqual([]);
});
