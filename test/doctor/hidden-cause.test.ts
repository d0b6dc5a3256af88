import { expect, test, vi } from 'vitest';
import type { InspectedNode } from '../../src/checks/machine/connectivity.ts';
import { findHiddenCause } from '../../src/doctor/hidden-cause.ts';
import { nodeOf, three } from '../checks/clusters.ts';

vi.mock('../../src/checks/machine/machine-inspection.ts', async (original) => ({
  ...(await original<object>()),
  readLogTail: async () => "Connection attempt from node 'rabbitmqcli-1-rabbit@mq1' rejected",
}));

const [mq1, mq2, mq3] = three;

function inspected(name: string, facts: object | undefined, diagnostics = ''): InspectedNode {
  const stderr = `Error: unable to perform an operation on node '${name}'.\n  * ${diagnostics}\n`;
  const node = nodeOf(name, three, { tools: { [name]: { code: 69, stderr } } });
  return { node, machine: { probe: { service: 'active', startedAt: 100 }, facts } } as InspectedNode;
}

test.each([
  ['new', 'stop-node rabbit@mq1'],
  ['old', 'Do not restart it unless all members have the new cookie: it differs on rabbit@mq3.'],
  [undefined, 'Do not restart it unless all members have the new cookie: it is unknown on rabbit@mq3.'],
])('the advice for a copied cookie, if the third node has %s', async (cookieHash, advice) => {
  const target = inspected(mq1, { cookieHash: 'new', cookieChangedAt: 200 });
  const others = [inspected(mq2, { cookieHash: 'new' }), inspected(mq3, cookieHash ? { cookieHash } : undefined)];
  const said = String((await findHiddenCause(target, others))?.advice);
  expect(said).toContain(advice);
  expect(said.includes('stop-node')).toBe(cookieHash === 'new');
});

test('a running broker whose name leads to no epmd has a stale address', async () => {
  const facts = { staleName: { problem: 'is stale', advice: 'Correct it.' } };
  const target = inspected(mq1, facts, 'unable to connect to epmd (port 4369) on mq1: address');
  expect(await findHiddenCause(target, [])).toMatchObject({ name: 'own name', level: 'failed' });
});

test('a node that hangs is not asked, so its cookie gets no blame', async () => {
  expect(await findHiddenCause(inspected(mq1, { cookieChangedAt: 100 }), [], true)).toBeUndefined();
});
