import { expect, test } from 'vitest';
import { reportJson } from '../../src/health/report.ts';
import { reportText } from '../../src/health/report-text.ts';
import { healthOf } from '../checks/clusters.ts';

test('the remarks of healthy clusters need --details, but the heading and JSON count them', async () => {
  const usual = { check: 'memory-limit', reason: 'a usual gap', isUsual: true } as const;
  const report = { ...(await healthOf()), notChecked: [usual, { check: 'clock', reason: 'a rare gap' } as const] };
  const [short, long] = [reportText(report, false), reportText(report, false, true)];
  expect(short).toMatch(/^prod: ok, 3 of 3 nodes run, 2 not checked\n.*a rare gap.*--details/s);
  expect(short).not.toMatch(/a usual gap|deprecated features/);
  expect(long).toMatch(/deprecated features.*a usual gap/s);
  expect(JSON.stringify(reportJson(report))).toMatch(/a usual gap.*global_qos/);
});
