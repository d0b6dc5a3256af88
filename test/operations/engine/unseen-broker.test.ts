import { expect, test } from 'vitest';
import type { Cluster } from '../../../src/cluster/cluster.js';
import { Interrupted, Unavailable } from '../../../src/errors.js';
import { openOutsiders } from '../../../src/operations/engine/open-members.js';
import type { RunOptions } from '../../../src/operations/engine/run-options.js';
import type { Member } from '../../../src/operations/member.js';
import { leaveSteps } from '../../../src/operations/membership/leave-steps.js';

// A broker with custom commands that its machine does not show, such as one in a container.

const name = 'rabbit@mq2';
const options = {
  packages: 'command',
  commands: { where: 'node', stop: ['stop', '{node}'], start: ['start', '{node}'], version: ['version'] },
} as unknown as RunOptions;
const down = new Unavailable('connection refused');

/** The node and its peer answer `GET /nodes` as given. The machine shows no broker. */
async function unseenMember(own: object | Error, ofPeer: object | Error): Promise<Member> {
  const nodeWith = (nodeName: string, answer: object | Error) => {
    const api = { request: async () => (answer instanceof Error ? Promise.reject(answer) : [answer]) };
    return { name: nodeName, api, address: api, host: { run: async () => ({ code: 0, stdout: '', stderr: '' }) } };
  };
  const nodes = [nodeWith(name, own), nodeWith('rabbit@mq1', ofPeer)];
  const cluster = { nodes, named: async () => nodes.slice(0, 1) } as unknown as Cluster;
  const [member] = await openOutsiders(cluster, [name], options);
  return member as Member;
}

test.each([
  ['it answers', { name, running: true }, down, 'active'],
  ['only its peer reports it as running', down, { name, running: true }, 'active'],
  ['its peer reports it as down', down, { name, running: false }, 'inactive'],
  ['no node answers', down, down, 'inactive'],
])('the state of the broker if %s', async (_, own, ofPeer, service) => {
  expect(await (await unseenMember(own, ofPeer)).service.probe()).toMatchObject({ service });
});

test('Ctrl-C ends the probe, and the broker does not count as stopped', async () => {
  const interrupted = new Interrupted('SIGINT');
  await expect((await unseenMember(interrupted, down)).service.probe()).rejects.toBe(interrupted);
});

test('remove-node warns that it did not run the stop command', async () => {
  const warnings: string[] = [];
  const context = {
    member: await unseenMember(down, down),
    engine: { plan: { options } },
    warn: (text: string) => warnings.push(text),
  };
  const stop = leaveSteps.find(({ state }) => state === 'stop');
  await stop?.perform(context as never);
  expect(warnings).toEqual([expect.stringContaining('--stop-command did not run')]);
});
