import { expect, test } from 'vitest';
import { clients, declarations } from '../../../src/checks/preflight/clients.js';
import { Unavailable } from '../../../src/errors.js';
import { three, upgradeTo, verdictLines } from './surveys.js';

const amqplib = (version: string) => ({ protocol: 'AMQP 0-9-1', client_properties: { product: 'amqplib', version } });

test.each([
  [amqplib('0.10.6'), '4.1.0', /^warning: .*app from web1 \(amqplib 0\.10\.6\)$/],
  [amqplib('0.10.7'), '4.1.0', /^ok/],
  [{ ...amqplib('0.10.6'), frame_max: 8192 }, '4.1.0', /^ok/],
  [{ protocol: 'AMQP 1-0', frame_max: 512 }, '4.1.0', /^ok/],
  [{ protocol: 'AMQP 1-0' }, '4.2.0', /^warning: AMQP 1\.0 messages/],
  [{}, '4.1.0', /^warning: .*no details on 1 of its connections$/],
])('%j with %s', async (connection, target, verdict) => {
  const answers = { connections: [{ user: 'app', peer_host: 'web1', ...connection }] };
  expect(verdictLines(await clients(three({ answers }), upgradeTo(target)))).toEqual([expect.stringMatching(verdict)]);
});

test('reports only the refusals that the upgrade brings, also for server-named queues', async () => {
  const queue = (name: string, version: number) => ({
    name,
    vhost: '/',
    durable: true,
    arguments: { 'x-queue-version': version },
  });
  const facts = three({ answers: { queues: [queue('old', 1), queue('new', 2), queue('amq.gen-1', 1)] } });
  expect(verdictLines(await declarations(facts, upgradeTo('4.3.6')))).toEqual([
    expect.stringContaining('warning: 4.3.6 refuses to declare queue old, queue "amq.gen-1": x-queue-version'),
  ]);
  expect(await declarations(facts, upgradeTo('4.2.9'))).toMatchObject([{ level: 'ok' }]);
});

test.each([clients, declarations])('a failed query warns, and a patch upgrade asks nothing: %#', async (check) => {
  const error = new Unavailable('cut short');
  const facts = three({ answers: { connections: error, queues: error } });
  expect(verdictLines(await check(facts, upgradeTo('4.2.9')))).toEqual(['warning: could not be checked: cut short']);
  expect(await check(facts, upgradeTo('4.0.9'))).toEqual([]);
});
