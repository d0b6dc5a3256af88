import { expect, test } from 'vitest';
import { checkPeerConnections } from '../../../src/checks/machine/connectivity.ts';
import type { InspectedFacts } from '../../../src/checks/machine/machine-inspection.ts';
import type { Node } from '../../../src/cluster/cluster.ts';

/** A node whose machine answers the connection script with this output. */
const looked = (name: string, stdout: string, facts: Partial<InspectedFacts> = {}, code = 0) => ({
  node: { name, host: { name, run: async () => ({ stdout, stderr: '', code, seconds: 0 }) } } as unknown as Node,
  machine: {
    items: [],
    facts: {
      ...{ cookieOwner: 'rabbitmq 400', cookieHash: 'c0', version: '4.0.5-5', diskFree: 1e9, diskPercent: 1 },
      ...{ epmd: new Map([['rabbit', 25_672]]), ...facts },
    },
  },
});

const other = looked('rabbit@mq2', '');
const findingLines = async (one: ReturnType<typeof looked>, others = [other]) =>
  (await checkPeerConnections(one, others)).items.map(({ level, name, problem }) => `${level} ${name}: ${problem}`);

test('names resolve, ports answer, cookies are the same', async () => {
  expect(await findingLines(looked('rabbit@mq1', 'address 10.0.0.2\n'))).toEqual([
    'ok rabbit@mq2: mq2 is 10.0.0.2 there, and answers',
    'ok cookie: same as on rabbit@mq2',
  ]);
});

test('reports an unresolved name, a closed port and a machine that cannot probe', async () => {
  expect((await findingLines(looked('rabbit@mq1', 'unresolved\n')))[0]).toBe(
    'failed rabbit@mq2: mq2 does not resolve there',
  );
  expect((await findingLines(looked('rabbit@mq1', 'address 10.0.0.2\nclosed 25672\n')))[0]).toBe(
    'failed rabbit@mq2: mq2 (10.0.0.2) cannot be reached at port 25672',
  );
  expect((await findingLines(looked('rabbit@mq1', '', {}, 127)))[0]).toMatch(/^skipped rabbit@mq2/);
});

test.each([
  ['failed', true, '', 'skipped rabbit@mq2: not tested: neither that node nor its epmd is running'],
  ['inactive', true, '', 'skipped'],
  ['failed', true, 'unreachable\n', 'failed'],
  ['failed', false, '', 'failed'],
  ['active', true, '', 'failed'],
])(
  'judges a closed epmd port of a node that is %s (epmd stopped: %s) %j',
  async (service, isEpmdStopped, more, line) => {
    const { node, machine } = looked('rabbit@mq2', '', { epmd: new Map(), isEpmdStopped });
    const peer = { node, machine: { ...machine, probe: { service } } };
    const [first] = await findingLines(looked('rabbit@mq1', `address 10.0.0.2\n${more}closed 4369\n`), [peer]);
    expect(first?.slice(0, line.length)).toBe(line);
  },
);

test('reports a different cookie without showing it, and a different version', async () => {
  const lines = await findingLines(
    looked('rabbit@mq1', 'address 10.0.0.2\n', { cookieHash: 'c1', version: '4.1.8-1' }),
  );
  expect(lines.slice(1)).toEqual([
    'failed cookie: differs from the cookie of rabbit@mq2: the nodes cannot connect',
    'warning version: it has 4.1.8-1, rabbit@mq2 has 4.0.5-5',
  ]);
  expect(lines.join()).not.toMatch(/c[01]/);
});

test('handles a node without peers', async () => {
  expect(await findingLines(looked('rabbit@mq1', ''), [])).toEqual([
    'skipped others: no other node is known: name at least two',
  ]);
});
