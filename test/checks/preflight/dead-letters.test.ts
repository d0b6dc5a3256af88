import { expect, test } from 'vitest';
import { deadLetters } from '../../../src/checks/preflight/dead-letters.js';
import { restart, three } from './surveys.js';

const toDefault = { 'x-dead-letter-exchange': '' };
const strategy = { 'dead-letter-strategy': 'at-least-once' };

test.each([
  ['quorum', {}, {}, 0],
  ['classic', toDefault, {}, 1],
  ['quorum', {}, { 'dead-letter-exchange': 'dlx' }, 1],
  ['quorum', toDefault, strategy, 1],
  ['quorum', toDefault, { ...strategy, overflow: 'reject-publish' }, 0],
  ['quorum', { ...toDefault, 'x-overflow': 'reject-publish' }, { ...strategy, overflow: 'drop-head' }, 1],
])('a %s queue with %j and the policy %j has %i warnings', async (type, args, policy, count) => {
  const queues = [{ vhost: '/', name: 'retry', type, arguments: args, effective_policy_definition: policy }];
  expect(await deadLetters(three({}, { queues }), restart())).toHaveLength(count);
});
