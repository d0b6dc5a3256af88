import { expect, it } from 'vitest';
import { reportedFeatures } from '../../src/checks/features/features.ts';
import { staleMirrorsFinding } from '../../src/checks/queue-health/mirrors.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import importDefinitions from '../../src/commands/import_definitions.ts';
import setPolicy from '../../src/commands/set_policy.ts';
import { DataError } from '../../src/errors.ts';
import type { HealthReport } from '../../src/health/report.ts';
import { reportText } from '../../src/health/report-text.ts';
import { member } from '../checks/preflight/surveys.ts';
import { administrator, runCommand } from './fakes.ts';

const advice = 'rabbitctl migrate-queues plan';
const definition = { 'ha-mode': 'all' };
const refusal = new DataError('Validation failed\n\n[{<<"ha-mode">>,<<"all">>}] are not recognised policy settings');

it('set_policy with ha-mode on 4.x names migrate-queues', async () => {
  const { error } = await runCommand(setPolicy, {
    args: { name: 'ha', pattern: '.', definition: jsonText(JSON.stringify(definition), 'definition') },
    answers: { 'PUT policies/%2F/ha': refusal },
  });
  expect(error?.hint).toContain(advice);
});

it('import_definitions with ha-mode on 4.x names migrate-queues', async () => {
  const policies = [{ vhost: '/', name: 'ha', pattern: '.', definition }];
  const { error } = await runCommand(importDefinitions, {
    flags: { format: 'json', vhost: undefined },
    stdin: Buffer.from(JSON.stringify({ policies })),
    answers: { ...administrator, 'GET vhosts': [], 'GET definitions': ['{}'], 'POST definitions': refusal },
  });
  expect(error?.hint).toContain(advice);
});

function healthText(version: string, parts: Partial<HealthReport>): string {
  const nodes = [{ name: 'rabbit@mq1', running: true, version }];
  const report = { cluster: 'prod', level: 'ok', nodes, findings: [], passed: [], notChecked: [], ...parts };
  return reportText(report as HealthReport, false, true);
}

it('health names migrate-queues if the broker reports mirroring', async () => {
  const answers = { 'deprecated-features/used': [{ name: 'classic_queue_mirroring' }] };
  const findings = (await reportedFeatures(member('rabbit@mq1', { answers }).member)) ?? [];
  expect(healthText('3.13.7', { findings })).toContain(advice);
});

it('health names migrate-queues for mirrors that are not synchronised', () => {
  expect(healthText('3.10.8', { findings: [staleMirrorsFinding([{ name: 'orders', vhost: '/' }])] })).toContain(advice);
});

it('health names migrate-queues if the broker cannot tell whether queues are mirrored', () => {
  expect(healthText('3.10.8', { passed: ['deprecated-features'] })).toContain(advice);
});
