import { expect, test } from 'vitest';
import { eventsBetween, mergeLastKnown, type WatchSample } from '../../src/watch/events.ts';
import type { NodeRecord, WatchRecord } from '../../src/watch/record.ts';
import { nodeRecord, record } from './records.ts';

const name = 'rabbit@mq1';
const one = (more: Partial<NodeRecord> = {}, sampleFields: Partial<WatchRecord> = {}) =>
  record(0, { nodes: [nodeRecord(name, more)], ...sampleFields });
const eventLines = (before: WatchSample | undefined, after: WatchSample) =>
  eventsBetween(before, after).map(({ kind, node, message }) => `${kind} ${node ?? '-'}: ${message}`);
const silent = { answers: false, milliseconds: 5000, problem: 'no answer in time' };

test.each<[string, WatchRecord | undefined, WatchRecord, readonly string[]]>([
  ['nothing new', one(), one(), []],
  ['all is well at first', undefined, one(), []],
  ['down at first', undefined, one({ running: false }), [`down ${name}: ${name} is down`]],
  ['goes down', one(), one({ running: false, http: silent }), [`down ${name}: ${name} is down`]],
  [
    'comes back',
    one({ running: false, http: silent }),
    one(),
    [`up ${name}: ${name} is running again`, `answers ${name}: ${name} answers over HTTP again`],
  ],
  ['was restarted between two samples', one(), one({ uptime: 1000 }), [`restarted ${name}: ${name} was restarted`]],
  ['hangs', one(), one({ http: silent }), [`silent ${name}: ${name} does not answer over HTTP: no answer in time`]],
  ['drained, revived', one({ drained: true }), one(), [`revived ${name}: ${name} is back in service`]],
  ['drained', one(), one({ drained: true }), [`drained ${name}: ${name} is under maintenance`]],
  ['upgraded', one(), one({ version: '4.0.9' }), [`version ${name}: ${name} runs RabbitMQ 4.0.9, previously 4.0.5`]],
  [
    'partitioned',
    one(),
    one({ partitions: ['rabbit@mq2'] }),
    [`partition ${name}: ${name} is partitioned from rabbit@mq2`],
  ],
  ['healed', one({ partitions: ['rabbit@mq2'] }), one(), [`partition_over ${name}: ${name} is no longer partitioned`]],
  [
    'alarm',
    one(),
    one({}, { alarms: [{ node: name, resource: 'file_descriptors' }] }),
    [`alarm ${name}: ${name} has a file descriptors alarm`],
  ],
  [
    'alarm over',
    one({}, { alarms: [{ node: name, resource: 'disk' }] }),
    one(),
    [`alarm_over ${name}: ${name} no longer has a disk alarm`],
  ],
  [
    'joins',
    one(),
    record(0, { nodes: [nodeRecord(name), nodeRecord('rabbit@mq2')] }),
    ['joined rabbit@mq2: rabbit@mq2 joined the cluster'],
  ],
  [
    'leaves',
    record(0, { nodes: [nodeRecord(name), nodeRecord('rabbit@mq2')] }),
    one(),
    ['left rabbit@mq2: rabbit@mq2 left the cluster'],
  ],
  [
    'no node answers',
    one(),
    one({ running: null }, { answered_by: null, problem: 'connection refused' }),
    ['nobody_answers -: connection refused'],
  ],
  ['a node answers again', one({}, { answered_by: null }), one(), ['somebody_answers -: rabbit@mq1 answers']],
])('%s', (_, before, after, events) => {
  expect(eventLines(before, after)).toEqual(events);
});

test('does not repeat an event after a gap in the data', () => {
  const down = one(
    { running: false, uptime: null, http: silent },
    { alarms: [{ node: 'rabbit@mq2', resource: 'disk' }] },
  );
  const nobody = one(
    { running: null, uptime: null, http: silent },
    { answered_by: null, statistics_time: null, alarms: [] },
  );
  const known = mergeLastKnown(down, nobody);
  expect(eventLines(known, down)).toEqual(['somebody_answers -: rabbit@mq1 answers']);
  expect(eventLines(known, one())).toEqual([
    'somebody_answers -: rabbit@mq1 answers',
    `up ${name}: ${name} is running again`,
    `answers ${name}: ${name} answers over HTTP again`,
    'alarm_over rabbit@mq2: rabbit@mq2 no longer has a disk alarm',
  ]);
});

test('does not also report a restart when the statistics of a returning node arrive late', () => {
  const known = [one({ running: false, uptime: null }), one({ uptime: null })].reduce<WatchSample>(
    mergeLastKnown,
    one(),
  );
  expect(eventLines(known, one({ uptime: 1000 }))).toEqual([]);
});
