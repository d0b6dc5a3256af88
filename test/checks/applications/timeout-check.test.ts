import { expect, test } from 'vitest';
import { consumerTimeouts } from '../../../src/checks/applications/timeout-check.ts';
import { member, survey, upgradeTo, verdictLines } from '../preflight/surveys.ts';

const queues = [
  { name: 'orders', type: 'quorum' },
  { name: 'bare', type: 'quorum' },
  { name: 'mended', type: 'quorum' },
  { name: 'own', type: 'quorum', arguments: { 'x-consumer-timeout': 1000 } },
  { name: 'classic', type: 'classic' },
];
const policies = [
  { name: 'limit', pattern: '^orders', priority: 3, 'apply-to': 'queues', definition: { 'max-length': 9 } },
  { name: 'long', pattern: '^mended', priority: 0, 'apply-to': 'queues', definition: { 'consumer-timeout': 4000 } },
];
const entry = (queue: string) =>
  `2030-01-10 12:00:00.000000+00:00 [warning] <0.1.0> Consumer 'c' on channel 1 and queue '${queue}' in vhost 'shop' has timed out waiting for a consumer acknowledgement of a delivery with delivery tag = 1. Timeout used: 1000 ms.`;

async function linesOf(names: readonly string[], to = '4.3.6', converts = false) {
  const tools = { 'rabbit@mq1': { code: 0, stdout: ['1894276800 +0000', ...names.map(entry)].join('\n') } };
  const answers = { 'queues/shop': queues, 'policies/shop': policies };
  const cluster = survey([member('rabbit@mq1', { version: '4.2.5', tools, answers })], {
    isGoneByThen: () => converts,
  });
  return verdictLines(await consumerTimeouts(cluster, upgradeTo(to)));
}

test('names the quorum queues with timeouts, and keeps their policies', async () => {
  const [text = ''] = await linesOf(queues.map(({ name }) => name));
  expect(text.split('\n')).toEqual([
    expect.stringMatching(/^warning: .*: orders in shop, bare in shop, own in shop$/),
    expect.any(String),
    `  rabbitctl set_policy -p shop --priority 3 --apply-to queues limit '^orders' '{"max-length":9,"consumer-timeout":4000}'`,
    `  rabbitctl set_policy -p shop --priority=-1 --apply-to queues consumer-timeout '^(?:bare)$' '{"consumer-timeout":4000}'`,
    'Raise x-consumer-timeout in the clients that declare own in shop.',
  ]);
});

test('is silent before 4.3, without timeouts, and for a queue that stays classic', async () => {
  expect([await linesOf(['orders'], '4.2.9'), await linesOf([]), await linesOf(['classic'])]).toEqual([[], [], []]);
  expect(await linesOf(['classic'], '4.3.6', true)).toEqual([expect.stringContaining('classic in shop')]);
});
