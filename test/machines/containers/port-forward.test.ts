// A script stands in for kubectl, for the failures that test/upgrade-hosts/containers-kubernetes.test.ts cannot time.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MissingProgram, NotPermitted, Unavailable } from '../../../src/errors.ts';
import { kubernetes } from '../../../src/machines/containers/kubernetes.ts';
import { PodPorts } from '../../../src/machines/containers/port-forward.ts';
import { localHost } from '../../../src/ssh/local.ts';
import { until } from '../../lab/until.ts';

async function openPod(lines: string, program = 'sh') {
  const folder = mkdtempSync(join(tmpdir(), 'forward-'));
  const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const listen = `echo "Forwarding from 127.0.0.1:${(server.address() as AddressInfo).port} -> 15672"`;
  writeFileSync(join(folder, 'kubectl'), `echo $$ >>'${folder}/pids'\n${lines.replace('LISTEN', listen)}`);
  const engine = [program, join(folder, 'kubectl')];
  const ports = new PodPorts({ engine: kubernetes, name: 'mq-0', cli: engine, machine: localHost() });
  onTestFinished(async () => {
    await ports.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  return { ports, pids: () => readFileSync(join(folder, 'pids'), 'utf8').trim().split('\n').map(Number) };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

it('shares one process among the connections, starts another after its end, and leaves none', async () => {
  const { ports, pids } = await openPod('LISTEN; exec sleep 600');
  const sockets = await Promise.all([ports.connect(15672), ports.connect(15672)]);
  expect(pids()).toHaveLength(1);
  for (const socket of sockets) socket.destroy();
  process.kill(Number(pids()[0]));
  await until('a second process', async () => (await ports.connect(15672)).destroy() && pids().length === 2);
  await ports.close();
  expect(pids().filter(isAlive)).toEqual([]);
});

it.each([
  ['echo "error: pods \\"mq-0\\" is forbidden: User ops cannot" >&2; exit 1', NotPermitted, 'refuses a port-forward'],
  ['echo "error: pod is not running" >&2; exit 1', Unavailable, 'no port-forward to pod mq-0: pod is not running'],
  [
    'echo "error forwarding port 15672: connect: connection refused" >&2; sleep 1; LISTEN; exec sleep 600',
    Unavailable,
    'nothing listens on port 15672 of pod mq-0',
  ],
])('explains %s', async (lines, kind, message) => {
  const error = await (await openPod(lines)).ports.connect(15672).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(kind);
  expect(error.message).toContain(message);
  // Nothing was sent, so a write may go to another node.
  expect(error.reached).toBeFalsy();
});

it('says that kubectl is missing', async () => {
  await expect((await openPod('', 'no-such-kubectl')).ports.connect(15672)).rejects.toThrow(MissingProgram);
});
