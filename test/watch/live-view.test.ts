import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ManagementApi, RequestOptions } from '../../src/api/management-api.ts';
import { Unavailable } from '../../src/errors.ts';
import { LiveView, type LiveViewOptions } from '../../src/watch/live-view.ts';
import type { QueuesRecord } from '../../src/watch/record.ts';
import { between, listOf, seeded } from '../helpers/properties.ts';
import { QuickClock } from './clusters.ts';
import { nodeRecord, queueRecord, record } from './records.ts';
import { Grid } from './screen.ts';

const replayed: Partial<LiveViewOptions> = { replay: { file: 'night', speed: 1 } };

function open(first = record(), columns = 80, rows = 24, options = replayed) {
  const grid = new Grid(columns, rows);
  const canvas = { columns: () => columns, rows: () => rows, write: async (text: string) => grid.write(text) };
  const view = new LiveView(canvas, { clock: new QuickClock(), colour: false, sort() {}, quit() {}, ...options });
  view.show(first);
  const press = async (keys = '') => {
    view.typed(keys);
    await view.drawn();
    return grid.text.join('\n');
  };
  return { view, press };
}

const withQueues = (queues: Partial<QueuesRecord>) =>
  record(0, { queues: { time: record().time, count: 3, sorted_by: 'messages', longest: [], ...queues } });

test.each([
  [{ sorted_by: 'messages' }, 'all queues are empty'],
  [{ sorted_by: 'ready' }, 'no queue has ready messages'],
  [{ sorted_by: 'unacknowledged' }, 'no queue has unacknowledged messages'],
  [{ count: 0 }, 'no queues'],
] as const)('an empty list with %j says "%s", also before the next order arrives', async (queues, text) => {
  const { press } = open(withQueues(queues));
  for (const keys of ['', 's', 's']) expect(await press(keys)).toContain(text);
});

test('the filter is plain text, takes command keys as letters, and Esc clears it', async () => {
  const { press } = open();
  expect(await press('/JOx\x7f')).toMatch(/trend\njobs .*\n\n/);
  expect(await press('\x15q.*\r')).toContain('no recorded queue matches "q.*"');
  expect(await press('\x1b')).toMatch(/\norders .*\njobs /);
  expect(await press('c')).toContain('recordings do not list connections');
});

test('the selection follows its queue when the order changes', async () => {
  const { view, press } = open();
  await press('j');
  view.show(withQueues({ longest: [queueRecord('a', 9), queueRecord('b', 8), queueRecord('jobs', 7)] }));
  expect(await press('\r')).toMatch(/\nqueue jobs\n.*7: 7 ready/s);
});

test.each([
  [40, 10],
  [20, 5],
])('%i×%i shows every node with its state, and keys reach the rest', async (columns, rows) => {
  const nodes = [1, 2, 3].map((at) => nodeRecord(`rabbit@mq${at}`, { running: at !== 2 }));
  const { press } = open(record(0, { nodes }), columns, rows);
  expect(await press()).toMatch(/2 of 3.*mq2 +down.*mq1 +running.*mq3 +running/s);
  expect(await press('j')).toMatch(/jobs +34/);
  expect(await press('\t\t')).toContain('no events yet');
  expect(await press('?\x1b[F')).toContain('answer.');
});

test('the help fits 80×24', async () => {
  expect(await open().press('?')).toMatch(/^[^…]*does not answer\.\n+esc back {2}q quit$/);
});

test('any keys on any screen draw only inside it', async () => {
  const keys = [...'/cjks? \r\t\x1b\x7f注\x00', '\x1b[F', '\x1b[5~'];
  const queues = withQueues({ longest: [queueRecord('注'.repeat(80), 2), queueRecord('a\x07\n', 1)] });
  const property = fc.property(between(1, 90), between(1, 25), listOf(keys, 40, 20), async (columns, rows, typed) => {
    const { press } = open(queues, columns, rows);
    for (const key of typed) await expect(press(key)).resolves.not.toMatch(/undefined|NaN/);
  });
  await fc.assert(property, seeded(15));
});

test('drops a late answer, shows a failure, and cancels its request on close', async () => {
  const asked: { options: RequestOptions; resolve(answer: unknown): void; reject(error: Error): void }[] = [];
  const request: ManagementApi['request'] = (_method, _path, options = {}) =>
    new Promise((resolve, reject) => asked.push({ options, resolve, reject }));
  const { view, press } = open(record(), 80, 24, { api: () => ({ request }) as ManagementApi });
  expect(await press('/x\r/y\r')).toContain('loading …');
  asked[1]?.reject(new Unavailable('connection reset'));
  asked[0]?.resolve({ items: [{ name: 'xyz', vhost: '/' }] });
  await expect.poll(() => press()).toContain('connection reset');
  view.close();
  expect(asked.map(({ options }) => options.signal?.aborted)).toEqual([true, true]);
});

test('a queue that is down does not look empty', async () => {
  const down = { name: 'archive', vhost: '/', state: 'down' };
  const request: ManagementApi['request'] = async (_method, path) => (path === 'queues' ? { items: [down] } : down);
  const { press } = open(record(), 80, 24, { api: () => ({ request }) as ManagementApi });
  await press('/arch\r');
  await expect.poll(() => press()).toMatch(/archive +unknown +unknown +unknown/);
  await press('\r');
  await expect.poll(() => press()).toMatch(/state +down\nmessages +unknown/);
});
