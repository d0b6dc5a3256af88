import { expect, test } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { hasBooted } from '../../src/cluster/booted.ts';
import awaitOnlineNodes from '../../src/commands/await_online_nodes.ts';
import { Unavailable } from '../../src/errors.ts';
import { failed, findingLines, healthOf } from '../checks/clusters.ts';
import { type Answers, booted, fakeApi, instanceOf, runCommand } from '../commands/fakes.ts';

const listening = (...protocols: readonly string[]): Answers => ({
  'GET health/checks/protocol-listener/amqp': failed({ protocols }),
});
const overview = (...listeners: readonly (readonly [string, string])[]): Answers => ({
  'GET overview': { listeners: listeners.map(([host, protocol]) => ({ node: `rabbit@${host}`, protocol })) },
});
const inService = 'GET health/checks/is-in-service';

test.each<readonly [string, string, Answers, boolean | undefined]>([
  ['AMQP', '4.0.5', booted, true],
  ['only AMQP over TLS', '4.0.5', listening('clustering', 'amqp/ssl'), true],
  ['no listener yet', '4.0.5', listening(), false],
  ['entries that a peer has deleted', '3.10.8', listening(), undefined],
  ['only the listeners of plugins', '4.2.5', listening('http', 'mqtt'), false],
  ['no AMQP, and in service', '4.2.5', { ...listening('clustering'), [inService]: { status: 'ok' } }, true],
  ['no AMQP, and not in service', '4.2.5', { ...listening('clustering'), [inService]: failed({}) }, undefined],
  ['no AMQP, listed after the boot', '3.13.7', listening('clustering', 'http'), true],
  ['a listener that may be from before stop_app', '3.10.8', listening('clustering', 'http'), undefined],
  ['AMQP in the overview', '3.8.9', overview(['mq1', 'amqp']), true],
  ['AMQP on another member', '3.8.9', overview(['mq1', 'http'], ['mq2', 'amqp']), false],
  ['no listeners in the overview', '3.8.9', { 'GET overview': {} }, undefined],
])('the end of the boot with %s on %s', async (_, rabbitmq, answers, expected) => {
  const version = async () => ({ rabbitmq, erlang: '27' });
  expect(await hasBooted({ name: 'rabbit@mq1', api: fakeApi(answers), version })).toBe(expected);
});

test('health reports a node that boots, and does not count it as running', async () => {
  const report = await healthOf([
    {},
    {},
    { answers: { ...listening('http'), 'GET overview': { node: 'rabbit@mq3' } } },
  ]);
  expect(findingLines(report)).toEqual([
    'critical running rabbit@mq3: has not finished booting: it accepts no AMQP clients yet',
  ]);
  expect(report.nodes.map(({ running }) => running)).toEqual([true, true, false]);
});

test('await_online_nodes waits for a member that Mnesia reports as running', async () => {
  let asked = 0;
  const listeners = () =>
    ['mq1', ...(++asked > 1 ? ['mq2'] : [])].map((host) => ({ node: `rabbit@${host}`, protocol: 'amqp' }));
  const answers = {
    ...booted,
    'GET nodes': ['mq1', 'mq2'].map((host) => ({ name: `rabbit@${host}`, running: true })),
    'GET overview': () => ({ listeners: listeners() }),
  };
  const { error } = await runCommand(awaitOnlineNodes, { args: { count: '2' }, answers });
  expect([error, asked]).toEqual([undefined, 2]);
});

test.each<readonly [string, Answers, string]>([
  ['answers', listening(), 'ended'],
  ['is silent', { 'GET health/checks/protocol-listener/amqp': new Unavailable('refused') }, 'rabbit@mq2 (booting)'],
])('await_online_nodes asks an old member without listed listeners, which %s', async (_, answers, expected) => {
  const version = async () => ({ rabbitmq: '3.10.8' });
  const rows = ['mq1', 'mq2'].map((host) => ({ name: `rabbit@${host}`, running: true }));
  const api = fakeApi({ ...booted, ...overview(['mq1', 'amqp']), 'GET nodes': rows });
  const command = instanceOf(awaitOnlineNodes, {
    ...{ args: { count: '2' }, settings: { timeout: { value: 0 } }, node: { name: 'rabbit@mq1', api, version } },
    cluster: { named: async () => [{ name: 'rabbit@mq2', api: fakeApi(answers), version }] },
  });
  expect(
    await Promise.resolve(command.run()).then(
      () => 'ended',
      (error) => error.hint,
    ),
  ).toContain(expected);
});

test('await_online_nodes waits out the server error at the end of a boot', async () => {
  let asked = 0;
  const nodes = () => {
    if (++asked === 1) throw new ApiUnavailable('server', 'HTTP 500', { reached: true });
    return [{ name: 'rabbit@mq1', running: true }];
  };
  const answers = { ...booted, 'GET overview': {}, 'GET nodes': nodes };
  const { error } = await runCommand(awaitOnlineNodes, { args: { count: '1' }, answers });
  expect([error, asked]).toEqual([undefined, 2]);
});
