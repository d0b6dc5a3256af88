import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Locked, Unavailable } from '../../../src/errors.ts';
import { OutageLock, outageLockScript } from '../../../src/runs/lock/outage-lock.ts';

const holders = new Map<string, string>();
const unreachable = new Set<string>();

vi.mock('../../../src/ssh/sudo.ts', async (original) => ({
  ...(await original<typeof import('../../../src/ssh/sudo.ts')>()),
  runAsRoot: async (_: unknown, argv: readonly string[]) => {
    const [name = '', action, holder = ''] = argv.slice(4);
    if (unreachable.has(name)) throw new Unavailable(`${name} does not answer`);
    const isRefused = action === 'renew' && holders.get(name) !== holder;
    if (!isRefused) holders.set(name, holder);
    return { code: isRefused ? 75 : 0, stdout: '', stderr: '' };
  },
}));

async function takeAs(pid: number): Promise<OutageLock> {
  const members = ['a', 'b'].map((name) => ({ name, node: {} }));
  const clock = { now: () => 0, every: () => () => {}, sleep: async () => {} };
  const record = { run: 'run', owner: { host: 'host', pid } };
  const lock = new OutageLock({ drop: () => {} } as never, members as never, record as never, clock);
  await lock.moveToMachines({} as never);
  return lock;
}

let lock: OutageLock;
beforeEach(async () => {
  await takeAs(1);
  unreachable.add('b');
  lock = await takeAs(2);
  unreachable.clear();
});

it('takes the lock on a machine that was unreachable at first', async () => {
  await lock.check();
  expect([...holders.values()]).toEqual(['run host 2', 'run host 2']);
});

it('does not take that machine from a process that has taken the run over', async () => {
  await takeAs(3);
  await expect(lock.check()).rejects.toThrow(Locked);
  unreachable.add('a');
  await expect(lock.check()).rejects.toThrow(Unavailable);
  unreachable.clear();
  expect([...holders.values()]).toEqual(['run host 3', 'run host 3']);
});

it.runIf(process.platform === 'linux')('the script keeps a whole, private plan, and notes ended outages', () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-lock-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const script = outageLockScript.replaceAll('/var/lib/rabbitctl', place);
  const call = (action: string, run = '', input = '') =>
    spawnSync('sh', ['-c', script, 'rabbitctl', 'a@b', action, `${run} host 1`, '{}'], { input, encoding: 'utf8' });
  for (const run of ['one', 'two']) {
    const calls = [call('take', run, 'plan\n'), call('take', run, 'pl'), call('renew', run), call('renew', 'other')];
    expect(calls.map(({ status }) => status)).toEqual([0, 1, 0, 75]);
    expect([call('plan').stdout, statSync(join(place, 'locks/a@b+plan')).mode & 0o777]).toEqual(['plan\n', 0o600]);
    call('delete', run);
  }
  expect([call('read').stdout, readdirSync(join(place, 'locks'))]).toEqual(['ended one\nended two\n', []]);
  call('take', 'two', 'plan\n');
  expect(call('read').stdout).toBe('two host 1\n{}\nended one\n');
});
