// What the sweeps in containers share: the blocks of docs/containers.md, and clients that count their messages.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { documentedBlock } from '../hosts/documented-block.ts';
import { outputOf } from '../hosts/states.ts';
import type { ContainerLab } from '../lab/container-lab.ts';
import { until } from '../lab/until.ts';

export const block = (part: string): string => documentedBlock('containers.md', part);

export const labFile = (name: string): string => fileURLToPath(new URL(`../lab/containers/${name}`, import.meta.url));

/** Types lines that must succeed, and returns their stdout. */
export const typed = async (lab: ContainerLab, lines: string): Promise<string> =>
  outputOf(lines, await lab.type(lines, { deadline: 900 }));

/** Waits until `health` passes, with no check skipped. */
export const awaitHealthy = (lab: ContainerLab, nodes = 3): Promise<boolean> =>
  until(
    'health to pass',
    async () => {
      const { stdout } = await lab.type('rabbitctl health');
      if (new RegExp(`^shop: ok, ${nodes} of ${nodes} nodes run(, \\d+ notes?)?\n`).test(stdout)) return true;
      throw new Error(stdout);
    },
    { seconds: 300, every: 5000 },
  );

export async function loseVolume(lab: ContainerLab, pod: string): Promise<void> {
  await typed(lab, `kubectl -n shop delete pvc data-${pod} --wait=false; kubectl -n shop delete pod ${pod}`);
  await until(`${pod} to return`, () => typed(lab, `kubectl -n shop wait --for=condition=Ready pod/${pod}`), {
    seconds: 400,
  });
}

/** Returns the `repair-node` command that `health` prints. No report before it may advise joining a node. */
export async function repairAdvice(lab: ContainerLab): Promise<string> {
  const reports: string[] = [];
  const advice = await until(
    'health to advise a repair',
    async () => {
      const { stdout } = await lab.type('rabbitctl health');
      reports.push(stdout);
      const [line] = /rabbitctl .*repair-node \S+$/m.exec(stdout) ?? [];
      if (line === undefined) throw new Error(stdout);
      return line;
    },
    { seconds: 120, every: 3000 },
  );
  expect(reports.join('\n')).not.toContain('add-node');
  return advice;
}

/** Expects that each of the three nodes has a running replica of the quorum queue. */
export async function expectReplicas(lab: ContainerLab, queue: string): Promise<void> {
  const status = await typed(lab, `rabbitctl quorum_status ${queue}`);
  expect(status.match(/│ (leader|follower) /g), status).toHaveLength(3);
}

/** Runs `work` while a client publishes with confirms to the Service or pod, and expects no loss and no long pause. */
export async function underTraffic(lab: ContainerLab, target: string, work: () => Promise<unknown>): Promise<void> {
  const [address, password] = await Promise.all([
    typed(lab, `kubectl -n shop get ${target} -o jsonpath='{.spec.clusterIP}{.status.podIP}'`),
    typed(lab, "kubectl -n shop get secret mq-default-user -o go-template='{{.data.password | base64decode}}'"),
  ]);
  // Without the probe and the hook, a rollout is an outage of about two minutes.
  await withClient(lab, [`amqp://ops:${password}@${address}`], 40, work);
}

/** Like `underTraffic`, for a client that tries these URLs in turn. `longestPause` is in seconds. */
export async function withClient(
  lab: ContainerLab,
  urls: readonly string[],
  longestPause: number,
  work: () => Promise<unknown>,
): Promise<void> {
  const [program = '', ...rest] = lab.argvOf([process.execPath, labFile('traffic.cjs'), '3000', ...urls]);
  const client = spawn(program, rest, { env: lab.environment, stdio: ['ignore', 'pipe', 'inherit'] });
  const [printed, ended] = [text(client.stdout), once(client, 'close')];
  try {
    const hasConsumer = async () => /^orders\t1$/m.test(await typed(lab, 'rabbitctl list_queues name consumers'));
    await until('the client', hasConsumer, { every: 2000 });
    await work();
  } finally {
    client.kill();
    await ended;
  }
  const { confirmed, lost, pauses, silentAtEnd } = JSON.parse(await printed);
  console.log(`traffic: ${await printed}`);
  expect(lost).toBe(0);
  expect(confirmed).toBeGreaterThan(100);
  expect(Math.max(...pauses, silentAtEnd)).toBeLessThan(longestPause);
}
