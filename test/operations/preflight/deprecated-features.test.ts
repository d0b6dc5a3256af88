import { expect, test } from 'vitest';
import { deniedSince } from '../../../src/checks/tables/features.js';
import { deprecatedFeatures } from '../../../src/operations/preflight/features.js';
import { member, restart, survey, three, upgradeTo, verdictLines } from './surveys.js';

const uses = (name: string) => ({ answers: { 'deprecated-features/used': [{ name }] } });
const permits = (conf: string) => ({ files: { 'rabbitmq.conf': conf, 'advanced.config': '', enabled_plugins: '' } });

test('passes if no deprecated feature is in use', async () => {
  expect(verdictLines(await deprecatedFeatures(three(), upgradeTo('4.3.5')))).toEqual([
    'ok: no deprecated feature is in use',
  ]);
});

test.each(Object.entries(deniedSince))('%s: denied from its version on, deprecated before', async (name, { since }) => {
  const judge = async (target: string) =>
    verdictLines(await deprecatedFeatures(three(uses(name)), upgradeTo(target)))[0];
  expect(await judge(since)).toMatch(/^blocker: .*\[deprecated-features\]$/);
  expect(await judge('3.13.7')).toBe(`warning: ${name} is in use but deprecated: a later version will remove it`);
});

test('only warns if every node permits the feature, unless it was removed', async () => {
  const queue = {
    ...uses('transient_nonexcl_queues'),
    ...permits('deprecated_features.permit.transient_nonexcl_queues = true'),
  };
  const judge = async (facts: ReturnType<typeof survey>) =>
    verdictLines(await deprecatedFeatures(facts, upgradeTo('4.3.5')))[0];
  expect(await judge(three(queue))).toMatch(/^warning/);
  expect(await judge(survey([member('rabbit@mq1', queue), member('rabbit@mq2')]))).toMatch(/^blocker/);
  const ram = { ...uses('ram_node_type'), ...permits('deprecated_features.permit.ram_node_type = true') };
  expect(await judge(three(ram))).toMatch(/^blocker/);
});

test('warns about an unknown feature, and skips versions that cannot report features', async () => {
  expect(verdictLines(await deprecatedFeatures(three(uses('new_one')), upgradeTo('4.3.5')))[0]).toMatch(
    /^warning: new_one/,
  );
  const old = three({ answers: { 'deprecated-features/used': undefined } });
  expect(await deprecatedFeatures(old, upgradeTo('3.13.7'))).toEqual([]);
  expect(await deprecatedFeatures(three(uses('global_qos')), restart())).toEqual([]);
});
