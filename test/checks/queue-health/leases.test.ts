import { expect, test } from 'vitest';
import { healthOf } from '../clusters.ts';

const lease = { 'x-expires': 15_000 };
const delay = { name: 'delay', vhost: 'shop', type: 'quorum', state: 'running', node: 'n', messages: 3, consumers: 0 };

test.each<[string, object]>([
  ['named', { arguments: lease }],
  ['named', { effective_policy_definition: { expires: 15_000 } }],
  ['named', { messages: 0, arguments: { ...lease, 'x-message-ttl': 5000, 'x-dead-letter-exchange': '' } }],
  ['named', { consumers: undefined, arguments: { ...lease, 'x-message-ttl': 5000, 'x-dead-letter-exchange': '' } }],
  ['unknown', { arguments: lease, consumers: undefined }],
  ['unknown', { policy: 'some', consumers: undefined }],
  ['passed', {}],
  ['passed', { arguments: lease, messages: 0 }],
  ['passed', { arguments: lease, consumers: 1 }],
  ['passed', { arguments: lease, type: 'classic' }],
  ['passed', { arguments: lease, name: 'mqtt-subscription-sensorqos1' }],
  ['passed', { arguments: lease, message_stats: { get_empty_details: { rate: 0.2 } } }],
])('the lease of a queue is %s: %j', async (result, more) => {
  const { findings, notChecked } = await healthOf([{ answers: { 'GET queues': [{ ...delay, ...more }] } }]);
  const has = (list: readonly { check: string }[]) => list.some(({ check }) => check === 'leases');
  expect([has(findings), has(notChecked)]).toEqual([result === 'named', result === 'unknown']);
});
