import { expect, test } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import type { Host } from '../../src/ssh/host.ts';
import type { Launcher } from '../../src/ssh/launcher.ts';
import { directLauncher } from '../../src/ssh/launcher.ts';
import { localHost } from '../../src/ssh/local.ts';

async function ended(launcher: Launcher, name: string) {
  for (;;) {
    const state = await launcher.state(name);
    if (state.state !== 'running') return state;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

test('a job that never started is absent', async () => {
  const launcher = directLauncher(localHost());
  expect(await launcher.state('job')).toEqual({ state: 'absent' });
  expect(await launcher.output('job')).toBe('');
});

test('a program runs, ends, and is forgotten', async () => {
  const launcher = directLauncher(localHost());
  await launcher.begin('job', ['sh', '-c', 'echo one; echo two >&2; exit "$1"', 'sh', '3']);
  expect(await launcher.state('job')).toEqual({ state: 'running' });
  expect(await ended(launcher, 'job')).toEqual({ state: 'failed', code: 3 });
  expect(await launcher.output('job')).toBe('one\ntwo');
  await launcher.begin('job', ['true']);
  expect(await ended(launcher, 'job')).toEqual({ state: 'succeeded', code: 0 });
  await launcher.clear('job');
  expect(await launcher.state('job')).toEqual({ state: 'absent' });
});

test('does not start a running job twice', async () => {
  let runs = 0;
  const host: Host = {
    ...localHost(),
    run: () => {
      runs += 1;
      return new Promise(() => {});
    },
  };
  const launcher = directLauncher(host);
  await launcher.begin('job', ['install']);
  await launcher.begin('job', ['install']);
  expect(runs).toBe(1);
});

test('a lost connection fails the job with the reason', async () => {
  const host: Host = { ...localHost(), run: () => Promise.reject(new Unavailable('mq1 does not answer')) };
  const launcher = directLauncher(host);
  await launcher.begin('job', ['install']);
  expect(await ended(launcher, 'job')).toEqual({ state: 'failed', code: 69 });
  expect(await launcher.output('job')).toBe('mq1 does not answer');
});
