import { expect, test } from 'vitest';
import { runLines, withRunAdvice } from '../../src/health/current-run.ts';
import { findingJson } from '../../src/health/report.ts';
import { failed, healthOf, three } from '../checks/clusters.ts';

const lock = (more: object) => ({
  name: 'rabbitctl_lock',
  value: {
    ...{ run: 'r', kind: 'migrate-queues', members: three, heartbeat: new Date().toISOString(), paused: false },
    ...{ owner: { user: 'ann', host: 'bastion', pid: 4711 }, ...more },
  },
});
const dead = lock({ heartbeat: '2020-01-01T00:00:00Z' });
const plan = (options: object) => ({ name: 'rabbitctl_plan', value: { options } });
const migration = (more: object = {}, members: readonly string[] = three) => ({
  name: 'rabbitctl_migration_1',
  value: { members, migration: JSON.stringify({ vhost: 'shop', access: { vhost: 'shop' }, ...more }) },
});
const healthWith = (stored: readonly object[], more = {}) =>
  healthOf([{ answers: { 'GET global-parameters': stored, ...more } }]);

test.each([
  ['dead', [dead, migration()], /--take-over resume\n.*--take-over abort$/],
  ['paused', [lock({ paused: true }), migration()], /resume/],
  ['dead in its abort', [dead, migration({ aborting: true })], /^To abort it: .*$/],
  ['without a lock', [migration()], /run -p shop\n.*abort -p shop$/],
  [
    'a change without a lock',
    [{ ...migration(), value: { nodes: three, change: migration({ command: 'change-queue' }).value.migration } }],
    /change-queue -p shop resume\n.*change-queue -p shop abort$/,
  ],
  ['beside a restart', [lock({ kind: 'restart' }), migration()], /run -p shop/],
  ['beside another migration', [lock({}), plan({ migration: { vhost: 'b' } }), migration()], /run -p shop/],
])('a migration that is %s is critical', async (_, stored, advice) => {
  expect((await healthWith(stored)).findings.map(findingJson)).toMatchObject([
    { check: 'lock-out', level: 'critical', names: ['shop'], advice: expect.stringMatching(advice) },
  ]);
});

test.each([
  ['is at work', [lock({}), plan({ migration: { vhost: 'shop' } }), migration()]],
  ['has let the clients in', [dead, migration({ access: undefined })]],
  ['belongs to another cluster', [migration({}, ['rabbit@other'])]],
])('passes a migration that %s', async (_, stored) => {
  expect((await healthWith(stored)).passed).toContain('lock-out');
});

test('shows an upgrade that is paused between its hops, and how to continue it', async () => {
  const way = { ...lock({ kind: 'upgrade-via', paused: true, state: 'hop' }), name: 'rabbitctl_via_lock' };
  const { run, findings } = await healthWith([way]);
  expect(run && runLines(run).join('\n')).toMatch(/^rolling-upgrade is paused .*rolling-upgrade --take-over resume$/s);
  expect(findings).toEqual([]);
});

test('different versions lead to the open upgrade, and not to a second one', async () => {
  const { run } = await healthWith([lock({ kind: 'upgrade', paused: true })]);
  const finding = { check: 'versions', level: 'warning', problem: 'they differ', advice: 'upgrade' } as const;
  expect(withRunAdvice(finding, { run, closed: [], blocksPublishers: false }).advice).toMatch(/ resume$/);
});

test('a damaged record does not pass', async () => {
  const { notChecked } = await healthWith([{ ...migration(), value: { members: three, migration: '{' } }]);
  expect(notChecked).toMatchObject([{ check: 'lock-out', reason: expect.stringContaining('damaged') }]);
});

test('attributes the disk alarm of --drain-queues to its run', async () => {
  const stored = [
    lock({ kind: 'upgrade-all-at-once', paused: true, state: 'await-empty' }),
    plan({ drainQueues: true }),
  ];
  const report = await healthWith(stored, {
    'GET health/checks/alarms': failed({ alarms: [{ node: three[2], resource: 'disk' }] }),
  });
  const advice = expect.stringContaining('rolling-upgrade --take-over resume');
  expect(report.findings).toMatchObject([
    { check: 'lock-out', advice },
    { check: 'alarms', advice },
  ]);
  expect(report.passed).not.toContain('disk');
});

test('names a virtual host whose limit refuses every connection, unless a migration has closed it', async () => {
  const limits = [
    { vhost: 'shop', value: { 'max-connections': 0 } },
    { vhost: 'old', value: { 'max-connections': 0, 'max-queues': 9 } },
    { vhost: 'open', value: { 'max-connections': 5 } },
  ];
  const { findings } = await healthWith([lock({}), migration()], { 'GET vhost-limits': limits });
  const advice = expect.stringContaining('{"max-connections":-1,"max-queues":9}');
  expect(findings.map(findingJson)).toMatchObject([{ check: 'lock-out', level: 'warning', names: ['old'], advice }]);
  expect(findings[0]?.advice).toMatch(/keep it closed.* delete_vhost old\n/);
});

const movedVhost = (more: object) => {
  const move = { vhost: 'shop', run: 'r', role: 'source', from: 'blue', to: 'green', members: three, peers: [] };
  const moves = JSON.stringify([{ ...move, closed: { since: 0 }, ...more }]);
  return { name: 'rabbitctl_vhost_moves', value: { version: 1, moves } };
};
const closedShop = { 'GET vhost-limits': [{ vhost: 'shop', value: { 'max-connections': 0, 'max-queues': 9 } }] };

test.each([
  [{ opened: true, ended: true }, /has moved it to green/, /-C green move-vhost -p shop --to blue$/],
  [{ role: 'target', ended: true }, /from blue was aborted/, /-C green set_vhost_limits .*"max-queues":9/],
])('notes why a finished move has left a virtual host closed: %o', async (record, problem, advice) => {
  const { findings, notes } = await healthOf(
    [{ answers: { 'GET global-parameters': [movedVhost(record)], ...closedShop } }],
    { diagnoses: true },
  );
  expect(findings).toEqual([]);
  expect(notes).toMatchObject([{ problem: expect.stringMatching(problem), advice: expect.stringMatching(advice) }]);
});

test.each([
  ['is paused', [lock({ kind: 'move-vhost', paused: true })], /-C blue move-vhost --take-over resume\n.*abort$/],
  ['has lost its lock', [], /-C blue move-vhost -p shop --to green$/],
])('the target of a move that %s is critical, and names the source', async (_, stored, advice) => {
  const { findings } = await healthWith([...stored, movedVhost({ role: 'target' })], closedShop);
  expect(findings).toMatchObject([{ level: 'critical', advice: expect.stringMatching(advice) }]);
});
