import { expect, test } from 'vitest';
import { isApplicationRunning } from '../../../src/checks/facts/views.ts';
import { initialSyncPending } from '../../../src/checks/queue-health/quorum.ts';
import { isRunningViaTool } from '../../../src/cluster/discovery.ts';
import { ToolCannotConnect } from '../../../src/cluster/tool-connection.ts';
import { CheckFailed } from '../../../src/errors.ts';
import type { BrokerProbe, BrokerService } from '../../../src/machines/broker/broker-service.ts';
import { nodeOf, three } from '../clusters.ts';

const [name] = three;

function unconnected(diagnostics: string) {
  const stderr = `Error: unable to perform an operation on node '${name}'.\n${name}:\n  * ${diagnostics}\n`;
  return { name, node: nodeOf(name, three, { tools: { [name]: { code: 69, stderr } } }) };
}

const refused =
  "epmd reports node 'rabbit' uses port 25672\n  * TCP connection succeeded but Erlang distribution failed";
const noEpmd = 'unable to connect to epmd (port 4369) on mq1:';

test.each([refused, `${noEpmd} nxdomain (non-existing domain)`, `${noEpmd} timeout (timed out)`, 'other words'])(
  'no question has an answer after: %s',
  async (diagnostics) => {
    const member = unconnected(diagnostics);
    await expect(isApplicationRunning(member)).rejects.toThrow(ToolCannotConnect);
    await expect(isRunningViaTool(member.node)).rejects.toThrow(ToolCannotConnect);
    await expect(initialSyncPending(member)).rejects.toThrow(ToolCannotConnect);
  },
);

test.each(["epmd reports: node 'rabbit' not running at all", `${noEpmd} address (cannot connect to host/port)`])(
  'the node is stopped, and not synchronising, after: %s',
  async (diagnostics) => {
    const member = unconnected(diagnostics);
    expect([await isApplicationRunning(member), await isRunningViaTool(member.node)]).toEqual([false, false]);
    await expect(initialSyncPending(member)).rejects.toThrow(CheckFailed);
  },
);

test('a missing epmd is no answer only while the machine shows a running broker', async () => {
  const member = unconnected(`${noEpmd} address (cannot connect to host/port)`);
  const ask = (service: string, one = member) => isApplicationRunning(one, { service } as BrokerProbe);
  await expect(ask('active')).rejects.toThrow(ToolCannotConnect);
  for (const state of ['activating', 'inactive', 'failed', 'unknown']) expect(await ask(state)).toBe(false);
  expect(await ask('active', unconnected("epmd reports: node 'rabbit' not running at all"))).toBe(false);
});

test('a machine without the process settles it', async () => {
  const service = { probe: async () => ({ service: 'inactive', processes: 0 }) } as BrokerService;
  expect(await isApplicationRunning({ ...unconnected(refused), service })).toBe(false);
});
