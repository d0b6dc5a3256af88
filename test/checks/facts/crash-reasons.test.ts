import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { crashReasons, logExcerpt } from '../../../src/checks/facts/crash-reasons.ts';
import { explainFailedBoot } from '../../../src/checks/facts/failed-boot.ts';
import { parseBootTime, slowBootWarning } from '../../../src/machines/broker/boot-time.ts';
import { script } from '../../../src/ssh/script.ts';
import { seeded } from '../../helpers/properties.ts';

/** The output of a real 4.2.5. The log begins with an unrelated crash of the boot before. */
const fixture = (name: string) => join(import.meta.dirname, `../../fixtures/crashes/${name}.txt`);
const journal = readFileSync(fixture('damaged-wal-journal'), 'utf8');
const logged = (text: string, second = 0) => text.replace(/^/gm, `2030-01-01 10:00:0${second}.000 [error] <0.9.0> `);
const textsIn = (log: string) => crashReasons(log).map(({ text }) => text);

test('finds the reason of a failed boot far above the end of the log', () => {
  const [select] = /^select_lines\(\).*?^\}$/ms.exec(script('checks/machine/scripts/log-tail.sh')) ?? [];
  const argv = ['-c', `${select}\nselect_lines 60 1 <"$0"`, fixture('damaged-wal')];
  const { reason, excerpt } = explainFailedBoot(journal + execFileSync('sh', argv, { encoding: 'utf8' }));
  expect(reason).toContain('wal_checksum_validation_failure');
  expect(excerpt).toContain('WAL: record failed CRC check');
  expect(excerpt).not.toMatch(/reductions|neighbours|child_type|get_keys/);
  expect(textsIn(journal)).toEqual(['wal_checksum_validation_failure']);
});

test.each([
  [
    '** Generic server q terminating\n** Reason for termination ==\n** {{badmatch,{error,eacces}},\n    [{m,f,1,[]}]}',
    'eacces',
  ],
  [
    '** State machine q terminating\n** Reason for termination = exit:{bad_crc,7,\n    "a,}"}\n** Callback modules',
    '{bad_crc,7,"a,}"}',
  ],
  [
    '  crasher:\n    exception error: no function clause matching\n       m:f(<<"body">>)\n      in function  m:g/1',
    'no function clause matching m:f',
  ],
  ['    reason: {badarg,[{m,f,[<<"body">>],[]}]}\n    offender: []', 'badarg in m:f'],
  ['\nBOOT FAILED\n===========\nException during startup:\n\nthrow:{odd,1}\n\n    m:f/3, line 5', '{odd,1}'],
  ['CRASH REPORT Process <0.1.0> with 0 neighbours exited with reason: odd in m:f/1', 'odd in m:f/1'],
])('%#: takes the reason out of a report', (report, reason) => {
  expect(textsIn(logged(report))).toEqual([reason]);
});

test('leaves out the helper programs that a stop has ended', () => {
  expect(textsIn(logged('    reason: {port_died,normal}'))).toEqual([]);
});

test('finds any reason below any supervisors', async () => {
  const wrappers = fc.array(fc.constantFrom('{shutdown,%}', '{failed_to_start_child,sup,\n      %}', '{error,%}'), {
    maxLength: 12,
  });
  const property = fc.property(wrappers, fc.stringMatching(/^\{odd,"[a-f ,{}[\]]{0,20}"\}$/), (outer, reason) => {
    const term = outer.reduce((inner, wrapper) => wrapper.replace('%', inner), reason);
    expect(textsIn(logged(`    reason: ${term}\n    offender: []`))).toEqual([reason]);
  });
  await fc.assert(property, seeded(200));
});

test('an excerpt keeps a crash among later errors, and has no secret', () => {
  const errors = [1, 2, 3].map((second) => logged(`error ${second}`, second));
  const lines = logExcerpt([logged('    reason: {odd,"amqp://u:hush@h"}'), ...errors].join('\n'), 2);
  expect(lines).toEqual([expect.stringContaining('crash: {odd,'), '2030-01-01 10:00:03 error 3']);
  expect(lines[0]).not.toContain('hush');
});

test('the routine wait for tables does not hide an unknown reason', () => {
  const log = `2030-01-01 09:59:59.000 [info] <0.9.0> Waiting for Mnesia tables\n${logged('BOOT FAILED\nodd')}`;
  expect(explainFailedBoot(log).reason).toBe('odd');
});

test('names TimeoutStartSec until another start has ended', () => {
  const log =
    'Starting mq...\nmq.service: start operation timed out. Terminating.\nFailed to start mq.\nStarting mq...\n';
  expect(explainFailedBoot(log).reason).toContain('TimeoutStartSec');
  expect(explainFailedBoot(`${log}Started mq.\n`).reason).toBeUndefined();
});

test('warns of a boot that comes close to the limit', () => {
  const times = { InactiveExitTimestampMonotonic: '1000000', ActiveEnterTimestampMonotonic: '81000000' };
  const warningAt = (limit: string) => slowBootWarning(parseBootTime({ ...times, TimeoutStartUSec: limit }));
  expect(String(warningAt('1min 30s'))).toMatch(/took 80 s.* allows 90 s/);
  expect(['10min', 'infinity'].map(warningAt)).toEqual([undefined, undefined]);
});

test('a crash of the broker that ran before is not the reason of a failed start', () => {
  const before = logged('    reason: odd');
  expect(explainFailedBoot(before).reason).toBeUndefined();
  expect(explainFailedBoot(`BOOT FAILED\n=====\nno epmd\n${before}`).reason).toBe('no epmd');
});
