import { expect, test } from 'vitest';
import { checkDeprecatedFeatures } from '../../../src/checks/features/features.ts';
import { namesOf } from '../../../src/checks/finding.ts';
import { CheckFailed } from '../../../src/errors.ts';
import { member } from '../preflight/surveys.ts';

function check(queues: unknown) {
  const answers = { 'deprecated-features/used': [{ name: 'transient_nonexcl_queues' }], queues };
  const { name, node } = member('rabbit@mq1', { answers }).member;
  return checkDeprecatedFeatures({
    nodes: [{ name, node, answersWhoami: true, view: [], overview: { rabbitmq_version: '4.0.5' } }],
  });
}

test('adds the features of queues to those that the broker reports', async () => {
  const { found } = await check([{ name: 'orders', vhost: '/', arguments: { 'x-queue-master-locator': 'random' } }]);
  expect(found.map(({ objects = [] }) => namesOf(objects))).toEqual([
    ['transient_nonexcl_queues'],
    ['queue_master_locator'],
  ]);
});

test('keeps the reported features if the queues cannot be listed', async () => {
  expect(await check(new CheckFailed('no list'))).toMatchObject({
    found: [{ objects: [{ name: 'transient_nonexcl_queues' }] }],
    notChecked: [{ reason: 'no list' }],
  });
});
