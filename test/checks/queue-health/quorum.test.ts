import { expect, it, vi } from 'vitest';
import { checkNames } from '../../../src/checks/finding.ts';
import { downRow, failed, findingLines, healthOf, row, three } from '../clusters.ts';

const skip = checkNames.filter((name) => name !== 'quorum' && name !== 'inventory');
const queues = [{ name: 'orders', vhost: '/', type: 'quorum', members: three, online: three }];
const answers = {
  'GET health/checks/node-is-quorum-critical': failed({ queues: [{ name: 'orders', virtual_host: '/' }] }),
  'GET queues': queues,
};

it('lists the queues as often for three critical nodes as for one', async () => {
  const listsFor = async (nodes: number) => {
    const list = vi.fn(() => queues);
    await healthOf(Array(nodes).fill({ answers: { ...answers, 'GET queues': list } }), { skip });
    return list.mock.calls.length;
  };
  expect(await listsFor(3)).toBe(await listsFor(1));
});

it.each([
  [0, ['warning quorum rabbit@mq3: runs, but its replicas of these quorum queues do not: orders']],
  [69, three.map((node) => `warning quorum ${node}: queues would lose their majority without this node: orders`)],
])('locates a dead replica only if its node tool answers (code %i)', async (code, lines) => {
  const tools = { eval: { code, stdout: `dead ${btoa('/\0orders')} 2F_ORD\nreplicas_asked\n` } };
  const report = await healthOf([{ answers }, { answers }, { answers, tools }], { skip, diagnoses: true });
  expect(findingLines(report)).toEqual(lines);
});

it('does not report a queue that lacks its replicas and its leader only for a moment', async () => {
  const once = () =>
    vi
      .fn(() => ({ status: 'ok' }))
      .mockImplementationOnce(() => {
        throw answers['GET health/checks/node-is-quorum-critical'];
      });
  const fleeting = {
    'GET health/checks/node-is-quorum-critical': once(),
    'GET health/checks/quorum-queues-without-elected-leaders/all-vhosts': once(),
  };
  const report = await healthOf([{ answers: fleeting }, {}, {}]);
  expect(report.passed).toEqual(expect.arrayContaining(['leaders', 'quorum']));
  for (const check of Object.values(fleeting)) expect(check).toHaveBeenCalledTimes(2);
});

it.each([
  ['all is up', 2, row, true],
  ['the queue has no majority', 1, row, false],
  ['a member is down', 2, downRow, false],
])('advises grow only if it can work: %s', async (_, online, lastRow, isAdvised) => {
  const pair = [{ ...queues[0], members: three.slice(0, 2), online: three.slice(0, online) }];
  const facts = {
    answers: { ...answers, 'GET queues': pair },
    view: [row(three[0]), row(three[1]), lastRow(three[2])],
  };
  const { findings } = await healthOf([facts, facts, facts], { skip });
  const advice = findings.find(({ problem }) => problem.includes('too few replicas'))?.advice;
  expect(advice).toMatch(isAdvised ? /grow rabbit@mq3 all$/ : /^First bring back [^\n]*$/);
});

it('offers a restart for a replica that may only have crashed', async () => {
  const tools = { eval: { code: 0, stdout: `dead ${btoa('/\0orders')} 2F_ORD\nreplicas_asked\n` } };
  const { findings } = await healthOf([{ answers }, { answers }, { answers, tools }], { skip, diagnoses: true });
  expect(findings[0]?.advice).toMatch(/file descriptors.*stop-node rabbit@mq3.*start-node rabbit@mq3.*repair-node/s);
});

it('names the queues in the same order for every node, and the parts of RabbitMQ last', async () => {
  const named = [
    { name: 'khepri', virtual_host: '(not applicable)' },
    ...['orders', 'mail'].map((name) => ({ name, virtual_host: '/' })),
  ];
  const nodes = [named, named.toReversed(), named].map((critical) => ({
    answers: { ...answers, 'GET health/checks/node-is-quorum-critical': failed({ queues: critical }) },
  }));
  const lines = findingLines(await healthOf(nodes, { skip }));
  expect(lines.map((line) => line.split('this node: ')[1])).toEqual(Array(3).fill('mail, orders, khepri'));
});
