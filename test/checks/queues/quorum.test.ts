import { expect, it, vi } from 'vitest';
import { checkNames } from '../../../src/checks/finding.js';
import { failed, findingLines, healthOf, three } from '../clusters.js';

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
