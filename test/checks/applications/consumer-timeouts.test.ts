import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { parseConsumerTimeouts } from '../../../src/checks/applications/consumer-timeouts.ts';
import { parseRefusal } from '../../../src/checks/applications/refusal.ts';
import { script } from '../../../src/ssh/script.ts';
import { channelError, exception, logged } from './log-lines.ts';

const noon = Date.UTC(2026, 10, 25, 12);
const closed = (limit: number) =>
  `${channelError()}\n${exception('none', 'precondition_failed', `delivery acknowledgement on channel 1 timed out. Timeout value used: ${limit} ms. This`)}`;
const waited = (queue: string, rest: string) =>
  `Consumer 'amq.ctag-x' on channel 1 and queue '${queue}' in vhost 'shop' has timed out waiting for a consumer acknowledgement of a delivery with${rest} ms. This`;
const named = (queue = 'orders', tag = 1) => waited(queue, ` delivery tag = ${tag}. Timeout used: 60000`);
const asText = (entries: string[], at = noon) => entries.map((entry) => logged(entry, at)).join('');
const asJson = (entries: string[]) =>
  entries.map((msg) => `${JSON.stringify({ time: '2026-11-25 12:00:00.000000+00:00', msg })}\n`).join('');

function select(input: string) {
  const filter = `${script('checks/applications/scripts/select-refusals.sh')}select_refusals`;
  return execFileSync('sh', ['-c', filter], { input, encoding: 'utf8' }).split('\n');
}

const unnamed = 'Consumer 1 on channel 1 has timed out waiting for delivery acknowledgement. Timeout used: 60000 ms.';

it.each([
  ['3.12', [unnamed, closed(60_000)], undefined, 60_000],
  ['3.13 to 4.2', [named(), closed(60_000)], 'orders', 60_000],
  ['4.3', [waited('orders', '\n      message id of 0. Timeout used: -1'), closed(-1)], 'orders', undefined],
])('reads a timeout of %s, which is no refusal', (_, entries, queue, limit) => {
  for (const lines of [asText(entries), asJson(entries)].map(select)) {
    expect(parseConsumerTimeouts(lines, '')).toEqual([{ vhost: 'shop', queue, user: 'app', limit, times: [noon] }]);
    expect(lines.flatMap((line) => parseRefusal(line, '') ?? [])).toEqual([]);
  }
});

it('finds a queue behind many timeouts of another', () => {
  const many = Array.from({ length: 50 }, (_, n) => asText([named('busy', n), closed(60_000)], noon + 2000 * (n + 1)));
  const found = parseConsumerTimeouts(select(asText([named(), closed(60_000)]) + many.join('')), '');
  expect(found.map(({ queue, times }) => `${queue} ${times.length}`)).toEqual(['orders 1', 'busy 13']);
});
