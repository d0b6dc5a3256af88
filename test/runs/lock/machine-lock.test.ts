import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Locked } from '../../../src/errors.ts';
import { MachineLock } from '../../../src/runs/lock/machine-lock.ts';

let state = '';
beforeEach(() => {
  state = mkdtempSync(join(tmpdir(), 'rabbitctl-lock-'));
});
afterEach(() => rmSync(state, { recursive: true, force: true }));

const file = () => join(state, 'locks', readdirSync(join(state, 'locks'))[0] ?? '');

it('allows one run per cluster and names the process that holds the lock', () => {
  const lock = new MachineLock(state, 'prod', ['rabbit@a', 'rabbit@b']);
  expect(() => new MachineLock(state, 'prod', ['rabbit@b'])).toThrow(Locked);
  expect(() => new MachineLock(state, 'prod', ['rabbit@b', 'rabbit@c'])).toThrow(`process ${process.pid}`);
  lock.release();
  expect(readdirSync(join(state, 'locks'))).toEqual([]);
  new MachineLock(state, 'prod', ['rabbit@b']).release();
});

it('clusters that share only a name, or only node names, do not block each other', () => {
  new MachineLock(state, 'prod', ['rabbit@a']);
  new MachineLock(state, 'prod', ['rabbit@b']).release();
  new MachineLock(state, 'staging', ['rabbit@a']).release();
});

it('uses the cluster name if the members are unknown', () => {
  const lock = new MachineLock(state, 'prod/eu', []);
  expect(() => new MachineLock(state, 'prod/eu', [])).toThrow(Locked);
  lock.release();
});

it.each(['Köln', 'a b/c', '🐇', '.', 'x'.repeat(3000)])('a cluster may be named %j', (name) => {
  const lock = new MachineLock(state, name, []);
  expect(() => new MachineLock(state, name, [])).toThrow(Locked);
  lock.release();
  expect(readdirSync(join(state, 'locks'))).toEqual([]);
});

it.each([
  ['of a process that is no more', JSON.stringify({ pid: 2 ** 30, start: '1' })],
  ['of another process that has the same id now', JSON.stringify({ pid: process.pid, start: '1' })],
  ['whose writer died at once', ''],
])('ignores a lock %s', (_, left) => {
  new MachineLock(state, 'prod', ['rabbit@a']);
  writeFileSync(file(), left);
  new MachineLock(state, 'prod', ['rabbit@a']);
  expect(JSON.parse(readFileSync(file(), 'utf8'))).toMatchObject({ pid: process.pid });
});

it.runIf(process.platform === 'linux').for([
  ['is still empty', ''],
  ['is dead', JSON.stringify({ pid: 2 ** 30, start: '1' })],
] as const)('leaves a lock that %s to the process that is taking it', async ([, text], { onTestFinished }) => {
  new MachineLock(state, 'prod', []);
  const lock = file();
  const rival = spawn('cat');
  onTestFinished(() => void rival.kill());
  const start = readFileSync(`/proc/${rival.pid}/stat`, 'utf8').split(' ')[21];
  writeFileSync(`${lock}.${rival.pid}-${start}`, '');
  writeFileSync(lock, text);
  expect(() => new MachineLock(state, 'prod', [])).toThrow('has just started');
  expect(readFileSync(lock, 'utf8')).toBe(text);
  new MachineLock(state, 'staging', []).release();

  rival.kill();
  await once(rival, 'exit');
  new MachineLock(state, 'prod', []).release();
  expect(readdirSync(join(state, 'locks'))).toEqual([]);
});
