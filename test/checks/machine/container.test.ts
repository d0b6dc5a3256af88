import { describe, expect, it } from 'vitest';
import { readRefusals } from '../../../src/checks/applications/read-refusals.ts';
import { explainContainer } from '../../../src/checks/machine/container.ts';
import { readLogTail } from '../../../src/checks/machine/machine-inspection.ts';
import { Unavailable } from '../../../src/errors.ts';
import { readContainerLog } from '../../../src/machines/containers/container-log.ts';
import { containerOf } from '../../../src/machines/containers/engines.ts';
import type { Container } from '../../../src/ssh/container.ts';
import type { Host } from '../../../src/ssh/host.ts';
import { localHost } from '../../../src/ssh/local.ts';

/** An engine that prints the answer of the first key that its command line contains. An `Error` is a failure. */
function engine(prefix: string, answers: Readonly<Record<string, string | object>>) {
  const seen: string[] = [];
  const run: Host['run'] = async (argv, { onOutput } = {}) => {
    const line = argv.slice(argv[0] === 'sh' ? 4 : 0).join(' ');
    seen.push(line);
    const answer = Object.entries(answers).find(([key]) => line.includes(key))?.[1] ?? 'Error: unexpected';
    const text = typeof answer === 'string' ? answer : JSON.stringify(answer);
    if (text.startsWith('Error')) return { code: 1, stdout: '', stderr: text, seconds: 0 };
    for (const part of text.match(/.{1,7}/gs) ?? []) await onOutput?.('stdout', Buffer.from(part));
    return { code: 0, stdout: text, stderr: '', seconds: 0 };
  };
  const container = containerOf(prefix.split(' '), { name: 'this machine', run } as Host) as Container;
  return { container, seen };
}

const kubectl = 'kubectl -n shop exec -i -c rabbitmq mq-0 --';
const failedBoot = `2026-03-01 05:49:50.012780+00:00 [error] <0.144.0> You've tried to set lisners.tcp, but there is no setting with that name.
2026-03-01 05:49:50.749007+00:00 [error] <0.144.0> BOOT FAILED
`;
const forbidden = (resource: string) =>
  `Error from server (Forbidden): pods "mq-0" is forbidden: User "ann" cannot get resource "${resource}" in API group ""`;
const pod = (status: object) => ({ metadata: {}, spec: { containers: [{ name: 'rabbitmq' }] }, status });
const podWith = (state: object, lastState = {}) => pod({ containerStatuses: [{ name: 'rabbitmq', state, lastState }] });
const crashLoop = (terminated: object) => podWith({ waiting: { reason: 'CrashLoopBackOff' } }, { terminated });

describe("a container's log", () => {
  it.each([
    [kubectl, 'kubectl -n shop logs --tail 5 -c rabbitmq mq-0'],
    ['oc exec -i -n shop mq-0 --', 'oc -n shop logs --tail 5 mq-0'],
    ['sudo podman exec -i -u rabbitmq mq1', 'sudo podman logs --tail 5 mq1'],
    ['nerdctl --namespace n exec -i mq1', 'nerdctl --namespace n logs --tail 5 mq1'],
    ['docker --context c compose -f a.yaml exec -T mq1', 'docker --context c logs --tail 5 0a1b'],
    ['docker-compose -p shop exec -T mq1', 'docker logs --tail 5 0a1b'],
  ])('follows from %s', async (prefix, line) => {
    const { container, seen } = engine(prefix, { logs: '\x1b[38;5;160mred\x1b[0m\r\n', 'ps -a -q mq1': '0a1b\n' });
    expect(await readContainerLog(container, { lines: 5 })).toEqual({ text: 'red\n', isShortened: false });
    expect(seen.at(-1)).toBe(line);
  });

  it('is cut to whole lines within the limit', async () => {
    const { container } = engine(kubectl, { logs: `${'x'.repeat(100)} secret\nlast\n` });
    expect(await readContainerLog(container, { lines: 5, bytes: 9 })).toEqual({ text: 'last\n', isShortened: true });
  });

  const hostOf = (container: Container, files?: string) => {
    const run = async () => {
      if (files === undefined) throw new Unavailable('not entered');
      return { code: 0, stdout: files, stderr: '', seconds: 0 };
    };
    return { name: 'rabbit@mq-0', host: { ...localHost(), run, container } };
  };

  it('includes the failed boot before the present attempt', async () => {
    const { container } = engine(kubectl, { '--previous': failedBoot, logs: 'booting\n' });
    expect(await readLogTail(hostOf(container))).toBe(`${failedBoot}booting\n`);
  });

  it('is not needed beside log files, and a missing right is named without them', async () => {
    const { container } = engine(kubectl, { logs: forbidden('pods/log') });
    expect(await readLogTail(hostOf(container, 'from a file\n'), true)).toBe('from a file\n');
    await expect(readLogTail(hostOf(container, ''), true)).rejects.toThrow('ann lacks the right "get" on "pods/log"');
  });

  it('shows refused clients, and is unknown if it has only the banner', async () => {
    const start = `${new Date().toISOString().slice(0, 19).replace('T', ' ')}.514666+00:00 [error] <0.767.0>`;
    const logs = `${start} Error on AMQP connection <0.767.0> (10.0.0.1:58690 -> 10.0.0.2:5672, state: starting):
${start} PLAIN login refused: user 'ops' - invalid credentials\n`;
    const read = (text: string) => {
      const local = localHost();
      const host = { ...local, run: local.run.bind(local), container: engine(kubectl, { logs: text }).container };
      return readRefusals({ name: 'rabbit@mq-0', host }, ['<stdout>'], Date.now());
    };
    expect(await read(logs)).toHaveLength(1);
    await expect(read('Starting broker...\n')).rejects.toThrow('logs neither to a file');
  });
});

describe('the reason why a container does not run', () => {
  const explain = (prefix: string, answers: Readonly<Record<string, string | object>>) =>
    explainContainer(engine(prefix, answers).container).then((dead) => dead && { ...dead, advice: dead.advice });
  const unplaced = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'Insufficient memory.' };
  const init = { name: 'prepare', state: { terminated: { exitCode: 2 } } };

  it.each([
    [crashLoop({ exitCode: 1 }), 'failed', /CrashLoopBackOff.*code 1: .*does not know the setting lisners.tcp$/],
    [crashLoop({ exitCode: 137, reason: 'OOMKilled' }), 'failed', /killed for lack of memory$/],
    [pod({ phase: 'Pending', conditions: [unplaced] }), 'blocked', /Pending \(Unschedulable\): Insufficient memory/],
    [podWith({ waiting: { reason: 'CreateContainerConfigError', message: 'no secret' } }), 'blocked', /no secret$/],
    [podWith({ waiting: { reason: 'ContainerCreating' } }), 'starting', /waits to start/],
    [pod({ initContainerStatuses: [init] }), 'failed', /init container prepare has exited with code 2/],
    ['Error from server (NotFound): pods "mq-0" not found', 'missing', /does not exist/],
  ])('of a pod: %#', async (answer, phase, message) => {
    const dead = await explain(kubectl, { 'get pod': answer, logs: failedBoot });
    expect(dead).toMatchObject({ phase, problem: expect.stringMatching(message) });
    expect(dead?.advice).not.toMatch(/start-node|delete pod|SSH|sudo|systemd/);
  });

  it.each([
    [{ Status: 'exited', ExitCode: 0 }, 'stopped', 'docker start'],
    [{ Status: 'exited', ExitCode: 137, OOMKilled: true }, 'failed', 'Raise its memory limit'],
    [{ Status: 'restarting', ExitCode: 1 }, 'failed', 'docker logs --tail 100 mq1'],
    [{ Status: 'created', Error: 'port is already allocated' }, 'blocked', 'docker start'],
    [{ Status: 'paused' }, 'paused', 'docker unpause mq1'],
  ])('of a container: %j', async (State, phase, advice) => {
    const dead = await explain('docker exec -i mq1', { inspect: [{ State }], logs: failedBoot });
    expect(dead).toMatchObject({ phase, advice: expect.stringContaining(advice) });
  });

  it('is none if it runs, and unknown without the rights', async () => {
    expect(await explain(kubectl, { 'get pod': podWith({ running: {} }) })).toBeUndefined();
    await expect(explain(kubectl, { 'get pod': forbidden('pods') })).rejects.toThrow('lacks the right "get" on "pods"');
    const dead = await explain(kubectl, { 'get pod': crashLoop({ exitCode: 1 }), logs: forbidden('pods/log') });
    expect(dead?.advice).toMatch(/^Its reason is unknown.*"pods\/log"/);
  });
});
