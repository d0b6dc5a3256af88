import { expect, test } from 'vitest';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { Interrupted, Unavailable } from '../../../src/errors.ts';
import { isKnownDown } from '../../../src/machines/broker/broker-service.ts';
import { leaveSteps } from '../../../src/runs/membership/leave-steps.ts';
import { openOutsiders } from '../../../src/runs/reach/open-members.ts';

// A broker with custom commands that its machine does not show, such as one in a container.

const name = 'rabbit@mq2';
const options = {
  packages: 'command',
  commands: { where: 'node', stop: ['stop', '{node}'], start: ['start', '{node}'], version: ['version'] },
} as unknown as RunOptions;
const down = new Unavailable('connection refused');
const noTool = new Unavailable('mq2 has no rabbitmq-diagnostics');
const toolFails = (stderr: string) => ({ code: 69, stdout: '', stderr });

/** The node and its peer answer `GET /nodes` as given, and so does the node tool. The machine shows no broker. */
async function unseenMember(own: object | Error, ofPeer: object | Error, ofTool: object = noTool): Promise<Member> {
  const tool = async () => (ofTool instanceof Error ? Promise.reject(ofTool) : ofTool);
  const host = { name: 'mq2', run: async () => ({ code: 0, stdout: '', stderr: '' }) };
  const nodeWith = (nodeName: string, answer: object | Error) => {
    const api = { request: async () => (answer instanceof Error ? Promise.reject(answer) : [answer]) };
    return { name: nodeName, api, address: api, host, tool };
  };
  const nodes = [nodeWith(name, own), nodeWith('rabbit@mq1', ofPeer)];
  const cluster = {
    nodes: nodes.slice(0, 1),
    api: nodes[1]?.api,
    named: async () => nodes.slice(0, 1),
  } as unknown as Cluster;
  const [member] = await openOutsiders(cluster, [name], options);
  return member as Member;
}

const stateOf = async (member: Member) => {
  const { service, unverified } = await member.service.probe();
  return unverified ? `${service}, unverified` : service;
};

test.each([
  ['it answers', { name, running: true }, down, 'active'],
  ['only its peer reports it as running', down, { name, running: true }, 'active'],
  ['its peer reports it as down', down, { name, running: false }, 'inactive'],
  ['its peer does not list it', down, { name: 'rabbit@mq1', running: true }, 'inactive, unverified'],
  ['no node answers', down, down, 'inactive, unverified'],
])('the state of the broker without a node tool, if %s', async (_, own, ofPeer, state) => {
  expect(await stateOf(await unseenMember(own, ofPeer))).toBe(state);
});

test.each([
  [{ code: 0, stdout: '', stderr: '' }, 'active'],
  [toolFails("  * epmd reports node 'rabbit' uses port 25672 for inter-node and CLI tool traffic"), 'active'],
  [toolFails("  * epmd reports: node 'rabbit' not running at all"), 'inactive'],
  [
    toolFails('  * unable to connect to epmd (port 4369) on mq2: address (cannot connect to host/port)'),
    'inactive, unverified',
  ],
  [
    toolFails('  * unable to connect to epmd (port 4369) on mq2: nxdomain (non-existing domain)'),
    'inactive, unverified',
  ],
  [toolFails('Error response from daemon: container is not running'), 'inactive, unverified'],
])('the state of the broker without HTTP, if the node tool returns %j', async (ofTool, state) => {
  expect(await stateOf(await unseenMember(down, down, ofTool))).toBe(state);
});

test('a runtime without its application counts as running, although its peer reports it as down', async () => {
  expect(await stateOf(await unseenMember(down, { name, running: false }, { code: 0 }))).toBe('active');
});

test('a stop is skipped only if the broker is known to be down', async () => {
  expect(isKnownDown(await (await unseenMember(down, down)).service.probe())).toBe(false);
  expect(isKnownDown(await (await unseenMember(down, { name, running: false })).service.probe())).toBe(true);
});

test('Ctrl-C ends the probe, and the broker does not count as stopped', async () => {
  const interrupted = new Interrupted('SIGINT');
  await expect((await unseenMember(interrupted, down)).service.probe()).rejects.toBe(interrupted);
});

test('remove-node warns that it did not run the stop command', async () => {
  const warnings: string[] = [];
  const context = {
    member: await unseenMember(down, down),
    engine: { plan: { options, members: [] }, members: [] },
    warn: (text: string) => warnings.push(text),
  };
  const stop = leaveSteps.find(({ state }) => state === 'stop');
  await stop?.perform(context as never);
  expect(warnings).toEqual([expect.stringContaining('--stop-command did not run')]);
});
