import { expect, onTestFinished, test, vi } from 'vitest';
import { Interrupted } from '../../src/errors.ts';
import { noteIfBusy } from '../../src/runs/trial/busy-machine.ts';
import { checkConfig } from '../../src/runs/trial/run-trial.ts';
import { trialVerdicts } from '../../src/runs/trial/upgrade-trial.ts';
import { localHost } from '../../src/ssh/local.ts';

const [busy, idle] = ['2\n14.5 9.0 4.0 9/300 77\n', '2\n1.20 1.0 1.0 1/300 77\n'];

test.each([
  ['a quick trial', 50, [busy], []],
  ['an idle machine', 150, [idle, idle], []],
  ['a machine that gets busy', 200, [idle, busy, busy], ['the machine is busy (load 14.5 on 2 processors)']],
  ['an unknown load', 70, [''], ['does not report its load']],
])('explains a delay at most once: %s', async (_, seconds, loads, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const host = { ...localHost(), run: async () => ({ stdout: loads.shift() ?? '', stderr: '', code: 0, seconds: 0 }) };
  const notes: string[] = [];
  const trial = new Promise((resolve) => setTimeout(resolve, seconds * 1000, 'boots'));
  const result = noteIfBusy(host, trial, (line) => notes.push(line));
  await vi.advanceTimersByTimeAsync(seconds * 1000);
  expect([await result, vi.getTimerCount()]).toEqual(['boots', 0]);
  expect(notes).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test('an interruption names the trial instead of its shell', async () => {
  const [name, signal] = ['rabbit@mq1', AbortSignal.abort()];
  const node = { name, host: { run: () => Promise.reject(new Interrupted('sh on mq1 was interrupted')) } };
  const message = 'interrupted in the trial, which changed no node';
  await expect(checkConfig({ node, flags: {}, signal } as never)).rejects.toThrow(message);

  const lists = 'users vhosts permissions queues exchanges bindings policies parameters global_parameters'.split(' ');
  const definitions = JSON.stringify({ rabbit_version: '4.0.5', ...Object.fromEntries(lists.map((key) => [key, []])) });
  const cluster = { api: { stream: () => [Buffer.from(definitions)] } };
  const plan = { options: { timeouts: {} }, nodes: [{ name, candidate: '4.0.9' }] };
  const members = [{ name, node, packages: { name: 'apt' } }];
  await expect(trialVerdicts({ cluster, plan, members, signal } as never)).rejects.toThrow(message);
});
