import { expect, it } from 'vitest';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { CheckFailed, Locked, Unavailable } from '../../../src/errors.ts';
import { type Engine, Paused } from '../../../src/runs/engine/engine.ts';
import { jobName, runJob } from '../../../src/runs/engine/job.ts';
import { nodeContext } from '../../../src/runs/engine/node-turn.ts';
import { Stopwatch } from '../../../src/runs/engine/open-engine.ts';
import type { NodePlan } from '../../../src/runs/records/plan.ts';
import type { JobState, Launcher } from '../../../src/ssh/launcher.ts';
import { handClock } from '../../operations/parameter-store.ts';

/** A machine whose job runs for three polls and exits with `code`. */
function machine(state: JobState = { state: 'absent' }, code = 0) {
  const calls: string[] = [];
  const cuts: ('begin' | 'state')[] = [];
  let now = state;
  let asked = 0;
  const cut = (what: 'begin' | 'state') => {
    if (cuts[0] !== what) return;
    cuts.shift();
    throw new Unavailable('the line is cut');
  };
  const launcher: Launcher = {
    begin: async () => {
      calls.push('begin');
      now = { state: 'running' };
      asked = 0;
      cut('begin');
    },
    state: async () => {
      cut('state');
      asked += 1;
      if (now.state === 'running' && asked > 3) now = { state: code === 0 ? 'succeeded' : 'failed', code };
      return now;
    },
    output: async () => 'dpkg: error',
    clear: async () => {
      calls.push('clear');
      now = { state: 'absent' };
    },
  };
  return { launcher, calls, cuts };
}

function contextOf(launcher: Launcher, check: () => Promise<void> = async () => {}) {
  const { clock } = handClock();
  const member = { name: 'rabbit@mq1', launcher } as unknown as Member;
  const engine = {
    ...{ run: 'r', members: [member], clock, signal: new AbortController().signal, emit: () => {} },
    ...{ stopwatch: new Stopwatch(clock), lock: { check }, plan: { options: { timeouts: {} } } },
  } as unknown as Engine;
  return nodeContext(engine, member, { name: member.name } as NodePlan, 'install');
}

it('is started once and awaited', async () => {
  const { launcher, calls } = machine();
  await runJob(contextOf(launcher), 'install', ['apt-get']);
  expect(calls).toEqual(['begin']);
});

it('lets the machine wait for its end, but only after it was shown as running', async () => {
  const { launcher } = machine();
  const waits: boolean[] = [];
  const state: Launcher['state'] = (name, mayWait = false) => {
    waits.push(mayWait);
    return launcher.state(name);
  };
  await runJob(contextOf({ ...launcher, state }), 'install', ['apt-get']);
  expect(waits).toEqual([false, false, true, true, true]);
});

it('is awaited if an earlier attempt started it', async () => {
  const { launcher, calls } = machine({ state: 'running' });
  await runJob(contextOf(launcher), 'install', ['apt-get']);
  expect(calls).toEqual([]);
});

it.each<JobState>([
  { state: 'failed', code: 100 },
  { state: 'succeeded', code: 0 },
])('replaces a finished job: %o', async (before) => {
  const { launcher, calls } = machine(before);
  await runJob(contextOf(launcher), 'install', ['apt-get']);
  expect(calls).toEqual(['clear', 'begin']);
});

it('is not started twice if the connection was lost at its start, whatever its result', async () => {
  const { launcher, calls, cuts } = machine();
  cuts.push('begin', 'state', 'state', 'state');
  await runJob(contextOf(launcher), 'install', ['apt-get']);
  expect(calls).toEqual(['begin']);
});

it('is not started after the run was taken over', async () => {
  const { launcher, calls, cuts } = machine();
  cuts.push('state');
  const taken = new Locked('taken over');
  const context = contextOf(launcher, async () => Promise.reject(taken));
  await expect(runJob(context, 'install', ['apt-get'])).rejects.toBe(taken);
  expect(calls).toEqual([]);
});

it('is not started if its precondition fails', async () => {
  const { launcher, calls } = machine();
  const no = runJob(contextOf(launcher), 'install', ['apt-get'], async () => 'its service is active');
  await expect(no).rejects.toBeInstanceOf(Paused);
  await expect(no).rejects.toThrow('not started, because its service is active');
  expect(calls).toEqual([]);
});

it('reports its output on failure', async () => {
  const { launcher } = machine({ state: 'absent' }, 100);
  const failing = runJob(contextOf(launcher), 'install', ['apt-get']);
  await expect(failing).rejects.toBeInstanceOf(CheckFailed);
  await expect(failing).rejects.toThrow('install failed on rabbit@mq1 with code 100');
  await expect(failing).rejects.toMatchObject({ hint: 'dpkg: error' });
});

it('keeps running after its timeout', async () => {
  const { launcher } = machine({ state: 'running' });
  const slow = { ...launcher, state: async (): Promise<JobState> => ({ state: 'running' }) };
  await expect(runJob(contextOf(slow), 'install', ['apt-get'])).rejects.toThrow(
    'timed out after 900 s: installing RabbitMQ',
  );
});

it.each([
  ['rabbit@mq1', {}, 'rabbitctl-r-start'],
  ['rabbit_2@mq1', {}, 'rabbitctl-r-rabbit_2-start'],
  ['rabbit_2@mq1', { jobsNamedAfter: 'rabbit' }, 'rabbitctl-r-start'],
])('the start of %s in a run with plan %o is %s', (node, plan, name) => {
  expect(jobName({ run: 'r', plan: plan as Engine['plan'] }, 'start', node)).toBe(name);
});
