import { expect, it } from 'vitest';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import { lockParameter, mayStartDuringRun, planParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { Locked, Unavailable } from '../../../src/errors.ts';
import { RunLock } from '../../../src/runs/lock/run-lock.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import { handClock, membersWith } from '../../operations/parameter-store.ts';

const names = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
const plan = {
  cluster: 'prod',
  members: names,
  options: {},
  baseline: { queues: ['/\0secret-name'] },
} as unknown as Plan;
const owner = { user: 'ops', host: 'bastion', pid: 4711 };
const record = {
  run: 'r1',
  kind: 'upgrade',
  target: '4.0.9',
  members: names,
  owner,
  started: '2026-11-25T12:00:00Z',
} as const;
const other = { ...record, run: 'r2', owner: { ...owner, pid: 815 }, beat: 7, heartbeat: '', paused: false };

const shown = (store: Map<string, unknown>) => store.get(lockParameter) as typeof other & { readonly node?: string };
const quiet = async () => new Promise((resolve) => setImmediate(resolve));

it('records the owner and the operation; the plan is stored next to it, without the baseline', async () => {
  const store = new Map<string, unknown>();
  const lock = new RunLock(membersWith(store, names), record, handClock().clock);
  await lock.take(plan);
  expect(shown(store)).toMatchObject({ run: 'r1', owner, paused: false, target: '4.0.9' });
  expect(store.get(planParameter)).toEqual({ version: 1, run: 'r1', options: {}, cluster: 'prod', members: names });
});

it('is refused while another run has it, and names that run', async () => {
  const store = new Map<string, unknown>([[lockParameter, other]]);
  const lock = new RunLock(membersWith(store, names), record, handClock().clock);
  await expect(lock.take(plan)).rejects.toThrow(
    /rolling-upgrade to 4.0.9 r2 has locked this cluster: ops on bastion \(process 815\)/,
  );
  expect(shown(store)).toBe(other);
});

it('goes to the last writer if two runs take it at the same time', async () => {
  const store = new Map<string, unknown>();
  const { clock } = handClock(() => store.set(lockParameter, other));
  await expect(new RunLock(membersWith(store, names), record, clock).take(plan)).rejects.toBeInstanceOf(Locked);
});

it('is ignored if it came with the definitions of another cluster', async () => {
  const store = new Map<string, unknown>([[lockParameter, { ...other, members: ['rabbit@elsewhere'] }]]);
  await new RunLock(membersWith(store, names), record, handClock().clock).take(plan);
  expect(shown(store).run).toBe('r1');
});

it('fails over to the next member, and asks the node being changed last', async () => {
  const store = new Map<string, unknown>();
  const asked: string[] = [];
  const down = new Unavailable('down');
  const members = membersWith(store, names, {
    failing: (name) => (name === 'rabbit@mq2' ? down : undefined),
    asked: (name) => asked.push(name),
  });
  const lock = new RunLock(members, record, handClock().clock);
  await lock.take(plan);
  asked.length = 0;
  expect(await lock.announce('rabbit@mq1', 'drain')).toBeUndefined();
  expect([...new Set(asked)]).toEqual(['rabbit@mq2', 'rabbit@mq3']);
  expect(shown(store)).toMatchObject({ node: 'rabbit@mq1', state: 'drain' });
});

it('reports a failed update and continues', async () => {
  let failure: Unavailable | undefined;
  const members = membersWith(new Map(), names, { failing: () => failure });
  const lock = new RunLock(members, record, handClock().clock);
  await lock.take(plan);
  failure = new Unavailable('no way to the host');
  expect(await lock.announce('rabbit@mq1', 'drain')).toBe('no way to the host');
});

it('is not overwritten by a step or a heartbeat after a takeover', async () => {
  const store = new Map<string, unknown>();
  const { clock, beats } = handClock();
  const lock = new RunLock(membersWith(store, names), record, clock);
  await lock.take(plan);
  const taken = { ...other, run: 'r1' };
  store.set(lockParameter, taken);
  await expect(lock.announce('rabbit@mq1', 'stop')).rejects.toBeInstanceOf(Locked);
  for (const beat of beats) beat();
  await quiet();
  expect(shown(store)).toBe(taken);
  expect(beats.size).toBe(0);
});

it('is not recreated after it was removed', async () => {
  const store = new Map<string, unknown>();
  const lock = new RunLock(membersWith(store, names), record, handClock().clock);
  await lock.take(plan);
  store.clear();
  await expect(lock.check()).rejects.toThrow(/was removed from the cluster/);
  await expect(lock.announce(undefined, 'verify')).rejects.toBeInstanceOf(Locked);
  expect(store.size).toBe(0);
});

it('gets heartbeats while its owner lives, and records a pause', async () => {
  const store = new Map<string, unknown>();
  const { clock, beats } = handClock();
  const lock = new RunLock(membersWith(store, names), record, clock);
  await lock.take(plan);
  const { beat } = shown(store);
  for (const work of beats) work();
  await quiet();
  expect(shown(store).beat).toBe(beat + 1);
  await lock.pause();
  expect(beats.size).toBe(0);
  expect(shown(store).paused).toBe(true);
});

it('records where the new version has run, and is removed with the plan at the end', async () => {
  const store = new Map<string, unknown>();
  const lock = new RunLock(membersWith(store, names), record, handClock().clock);
  await lock.take(plan);
  lock.noteUp('rabbit@mq1');
  lock.noteUp('rabbit@mq1');
  await lock.announce('rabbit@mq1', 'await-rejoin');
  expect(shown(store)).toMatchObject({ up: ['rabbit@mq1'] });
  await lock.release();
  expect(store.size).toBe(0);
});

it.each([
  ['upgrade', 'rabbit@mq1', true],
  ['upgrade', 'rabbit@mq2', false],
  ['upgrade', undefined, false],
  ['stop-cluster', 'rabbit@mq1', false],
  ['restore', 'rabbit@mq1', false],
  // The final steps of a run need every node.
  ['upgrade', undefined, true, 'verify'],
  ['remove-node', undefined, false, 'verify'],
] as const)('during %s of %s start-node may start rabbit@mq2: %s', (kind, node, allowed, state = undefined) => {
  expect(mayStartDuringRun({ kind, node, state }, 'rabbit@mq2')).toBe(allowed);
});

it('a borrowed lock still keeps start-node from the node that its lender has stopped', () => {
  const held = { kind: 'repair-node', node: 'b', beside: { kind: 'upgrade', node: 'a', state: 'install' } } as const;
  expect(['a', 'c'].map((name) => mayStartDuringRun(held, name))).toEqual([false, true]);
});

it('does not hold up the steps with writes that hang for lack of a majority', async () => {
  const store = new Map<string, unknown>();
  const [{ node }] = membersWith(store, names) as [Member];
  const hanging: PromiseWithResolvers<void>[] = [];
  let hasMajority = true;
  const request: ManagementApi['request'] = async (method, ...rest) => {
    if (method === 'PUT' && !hasMajority) await hanging[hanging.push(Promise.withResolvers()) - 1]?.promise;
    return node.api.request(method, ...rest);
  };
  const { clock, beats } = handClock();
  const lock = new RunLock(
    [{ name: 'rabbit@mq1', node: { api: { ...node.api, request } } }],
    { ...record, members: ['rabbit@mq1'] },
    clock,
  );
  await lock.take(plan);
  hasMajority = false;
  const beat = async () => {
    for (const one of beats) one();
    await quiet();
  };
  for (let times = 0; times < 3; times++) await beat();
  hanging[0]?.reject(new Unavailable('timeout'));
  await quiet();
  expect(hanging).toHaveLength(1);

  expect(await lock.announce('rabbit@mq2', 'start')).toBe('the cluster does not accept writes');
  hasMajority = true;
  hanging[1]?.resolve();
  expect(await lock.announce('rabbit@mq2', 'await-boot')).toBeUndefined();
  expect(shown(store)).toMatchObject({ state: 'await-boot' });
});
