import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { Interrupted, NotPermitted } from '../../src/errors.ts';
import { ChangeCommand, type MonitorOptions, monitorHealth } from '../../src/health/monitor.ts';
import { nextState } from '../../src/health/state.ts';
import { clusterOf, healthOf, nodeOf, usualLimits } from '../checks/clusters.ts';
import type { Answers } from '../commands/fakes.ts';
import { refused } from '../watch/clusters.ts';
import { record } from '../watch/records.ts';

const name = 'rabbit@mq1';
const queueOf = (messages: number, queue = 'q') => ({
  'GET queues': [{ name: queue, vhost: '/', type: 'classic', state: 'running', messages }],
});
const down = { 'GET nodes': refused, 'GET overview': refused };
const lockedOut = { 'GET overview': new NotPermitted('ops is refused') };

/** Monitors one node, which gives the next of these answers in each check. Time passes only between the checks. */
async function monitor(rounds: readonly Answers[], options: Partial<MonitorOptions> = {}) {
  let [now, round] = [new Date(2026, 0, 1, 23, 58).getTime(), 0];
  const nodeNow = () => nodeOf(name, [name], { answers: rounds[round % rounds.length] ?? {} });
  const node = nodeNow();
  const sleep = async (ms: number, signal?: AbortSignal) => {
    await setImmediate();
    if (signal?.aborted) return;
    [now, round] = [now + ms, round + 1];
    const { api, address } = nodeNow();
    Object.assign(node.api, api);
    Object.assign(node.address, address);
  };
  const output = { text: '', notes: [] as string[] };
  const worst = await monitorHealth(
    { ...clusterOf([node], [name]), named: async () => [node] },
    {
      checks: { limits: usualLimits, skip: ['clock', 'inventory'], apiOnly: true },
      ...{ every: 30_000, duration: (rounds.length - 1) * 30_000, record: undefined, onChange: undefined },
      ...{ output: 'lines' as const, colour: false, signal: new AbortController().signal },
      clock: { now: () => now, sleep, every: () => () => {} },
      write: (text) => {
        output.text += text;
      },
      note: (line) => output.notes.push(line),
      ...options,
    },
  );
  return { worst, lines: output.text.trimEnd().split('\n'), notes: output.notes };
}

test('continues through an outage and a refused login, and ends with the worst level', async () => {
  expect(await monitor([{}, down, lockedOut, {}, {}])).toEqual({
    worst: 'critical',
    notes: [],
    lines: [
      '23:58:00 ok',
      expect.stringContaining('23:58:30 critical  reach rabbit@mq1: does not answer'),
      expect.stringContaining('23:59:00 critical  reach: cannot check the cluster: ops is refused · not checked: '),
      '23:59:30 ok        over after 1 min 00 s',
      '2026-01-02',
      '00:00:00 ok',
    ],
  });
});

test('fails if the first login is refused', async () => {
  await expect(monitor([lockedOut, {}])).rejects.toBeInstanceOf(NotPermitted);
});

test('makes the last check at the end of --for', async () => {
  expect((await monitor([{}], { duration: 40_000 })).lines).toEqual(['23:58:00 ok', '23:58:30 ok', '23:58:40 ok']);
});

test('a record shows a returning node at once', async () => {
  const { lines } = await monitor([down, {}], { output: 'records' });
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { answered_by: null, health: { level: 'critical', changed: true } },
    { answered_by: name, health: { level: 'ok', changed: true } },
  ]);
});

test('a new value is not a change, and names reach the command as data', async () => {
  const onChange = 'echo "$RABBITCTL_HEALTH_PREVIOUS>$RABBITCTL_HEALTH_LEVEL $RABBITCTL_HEALTH_SUMMARY"';
  const rounds = [{}, queueOf(2000, '$(echo x)'), queueOf(3000), {}];
  const { worst, lines, notes } = await monitor(rounds, { onChange, output: 'changes' });
  expect([worst, lines.length]).toEqual(['warning', 2]);
  expect(notes).toEqual([expect.stringMatching(/^ok>warning .*\$\(echo x\)/), 'warning>ok over after 1 min 00 s']);
});

test.runIf(process.platform === 'linux')('reports a full disk once, and continues', async () => {
  const { lines, notes } = await monitor([{}, {}, {}], { record: '/dev/full' });
  expect([lines.length, notes]).toEqual([3, [expect.stringContaining('The checks continue')]]);
});

test('Ctrl-C ends the monitor and its command', async () => {
  const stop = new AbortController();
  const options = { duration: undefined, onChange: 'sleep 1000', signal: stop.signal, write: () => stop.abort() };
  await expect(monitor([down], options)).rejects.toBeInstanceOf(Interrupted);
});

test('memory and listeners do not grow with the number of checks', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const { signal } = new AbortController();
  const used: number[] = [];
  let checks = 0;
  const write = () => {
    if (++checks % 300 !== 0) return;
    collect();
    used.push(process.memoryUsage().heapUsed);
  };
  await monitor([{}, down, queueOf(2000)], { duration: 600 * 30_000, output: 'records', signal, write });
  expect(Number(used[1]) - Number(used[0])).toBeLessThan(2 ** 20);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

async function changeCommand(line: string, deadline = 60_000) {
  const notes: string[] = [];
  const { signal } = new AbortController();
  const report = await healthOf([{ answers: queueOf(2000) }]);
  const changed = nextState(undefined, record(), report);
  const command = new ChangeCommand(line, { signal, deadline, note: (note) => notes.push(note) });
  return { command, notes, changed, same: nextState(changed, record(30), report) };
}

test.each([
  ['exit 3', 60_000],
  ['sleep 1000', 50],
])('tries "%s" three times', async (line, deadline) => {
  const { command, notes, changed, same } = await changeCommand(line, deadline);
  for (const state of [changed, same, same, same]) {
    command.notify(state);
    await command.finished();
  }
  expect(notes).toEqual([1, 2, 3].map((attempt) => expect.stringContaining(`attempt ${attempt} of 3`)));
});

test('keeps at most ten changes for a slow command', async () => {
  const { command, notes, changed } = await changeCommand('echo ran');
  for (let count = 0; count < 12; count++) command.notify(changed);
  await command.finished();
  expect(notes).toEqual([expect.stringContaining('too slow'), ...Array(11).fill('ran')]);
});
