import { expect, it } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { abortInPlace } from '../../../src/runs/migration/abort-in-place.ts';
import { lockOut } from '../../../src/runs/migration/access.ts';
import { reopenVhost } from '../../../src/runs/migration/finish.ts';
import { forwardExpired, moveToHolding, removeHolding } from '../../../src/runs/migration/holding.ts';
import { convertInPlace } from '../../../src/runs/migration/in-place.ts';
import { migrationParameter, temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { planRun } from '../../../src/runs/migration/run-plan.ts';
import { migrationStatus } from '../../../src/runs/migration/status.ts';
import { clusterOf, lockedOut } from './migration-scene.ts';

it('sends what an entrance cannot route to a mirrored queue that refuses it, and removes that queue', async () => {
  const { run, writes } = lockedOut({ orders: 5 });
  const guard = 'rabbitctl-migrate.guard';
  await moveToHolding(run, run.record.queues);
  expect(Object.fromEntries(writes)).toMatchObject({
    [`PUT exchanges/shop/${temporaryName('orders', 'out')}`]: { arguments: { 'alternate-exchange': guard } },
    [`PUT policies/shop/${guard}`]: { definition: { 'ha-mode': 'all' } },
    [`PUT queues/shop/${guard}`]: { arguments: { 'x-max-length': 0, 'x-overflow': 'reject-publish' } },
    [`POST bindings/shop/e/${guard}/q/${guard}`]: {},
  });
  await removeHolding(run);
  expect([...writes.keys()]).toContain(`DELETE queues/shop/${guard}`);
});

it('does not treat a queue as empty while the list with counts omits it', async () => {
  const { run } = lockedOut({ [temporaryName('orders', 'holding')]: undefined });
  await expect(removeHolding(run)).rejects.toThrow('does not answer');
});

it('keeps the connection limit when it resumes a replacement', async () => {
  const { run, writes } = lockedOut({});
  await lockOut(run, 'shop');
  expect([...writes.keys()]).toEqual([`PUT global-parameters/${migrationParameter('shop')}`]);
});

it.each(['orders', temporaryName('orders', 'holding')])(
  'abort returns the other messages and lets clients in while %s is down',
  async (down) => {
    const counts = { orders: 0, mail: 0, [temporaryName('mail', 'holding')]: 5, [down]: undefined };
    const { run, writes } = lockedOut(counts);
    await expect(abortInPlace(run)).rejects.toThrow('does not answer');
    expect(counts[temporaryName('mail', 'holding')]).toBe(0);
    expect([...writes.keys()]).toContain('PUT permissions/shop/app');
  },
);

it('reaches an internal dead letter exchange through a binding', async () => {
  const { run, writes } = lockedOut({ [temporaryName('orders', 'expired')]: 1 });
  const name = temporaryName('orders', 'dead-letters');
  await forwardExpired(run);
  expect([...writes.keys()]).toContain(`POST bindings/shop/e/${name}/e/dead`);
  expect(writes.get(`PUT parameters/shovel/shop/${name}`)).toMatchObject({ value: { 'dest-exchange': name } });
});

it('abort ends a finish whose new virtual host was deleted', async () => {
  const { run, writes } = lockedOut({}, { way: 'finish', into: 'deleted' });
  expect((await reopenVhost(run, 'deleted')).message).toContain('deleted no longer exists');
  expect([...writes.keys()]).toEqual(
    expect.arrayContaining(['PUT permissions/shop/app', `DELETE global-parameters/${migrationParameter('shop')}`]),
  );
});

it.each([
  [{ 'x-max-length': 7 }, 3, 5],
  [{ 'x-max-length': 8 }, 3, 0],
  [{ 'x-max-length': 7, 'x-overflow': 'reject-publish' }, 3, 0],
  [{ 'x-max-length-bytes': 100 }, 1, 5],
  [{ 'x-max-length-bytes': 100 }, 0, 0],
])('a repeated abort into a queue with %j and %i messages keeps %i of 5 held', async (args, orders, kept) => {
  const [holding, other] = [temporaryName('orders', 'holding'), temporaryName('mail', 'holding')];
  const counts: Record<string, number> = { orders, mail: 0, [holding]: 5, [other]: 2 };
  const aborted = abortInPlace(lockedOut(counts, { access: undefined }, args).run);
  await (kept > 0 ? expect(aborted).rejects.toThrow('could drop them from orders') : aborted);
  expect([counts[holding], counts[other]]).toEqual([kept, 0]);
});

it('deletes no holding queue after a shortfall in move-in', async () => {
  const counts = { orders: 4, [temporaryName('orders', 'holding')]: 0 };
  const { run, writes } = lockedOut(counts, { done: ['prepare', 'move-out', 'replace'], held: [5, 0] });
  await expect(convertInPlace(run)).rejects.toThrow('orders (5 before the move, 4 after it)');
  expect([...writes.keys()].filter((write) => write.startsWith('DELETE queues'))).toEqual([]);
});

it('the plan of finish warns about delayed-message exchanges', async () => {
  const scene = lockedOut({}, { way: 'beside', into: 'new', done: ['let-in'] });
  scene.answers['exchanges/shop'] = [
    { name: 'later', type: 'x-delayed-message' },
    { name: 'now', type: 'topic' },
  ];
  const given = [clusterOf(scene), { members: [] }, { overrides: [], migration: { vhost: 'shop', end: 'finish' } }];
  const { verdicts } = await planRun(...(given as unknown as Parameters<typeof planRun>));
  expect(verdicts.map(toStored)).toContainEqual({
    check: 'exchanges',
    level: 'warning',
    message: expect.stringMatching(/delayed-message.*: later$/),
  });
});

it.each([
  ['shovel', { 'src-uri': 'amqp://admin:pw@/shop' }, true],
  ['shovel', { 'dest-uri': ['amqp://mq9', 'amqp://%61dmin:p%40w@/sho%70?heartbeat=5'] }, true],
  ['federation-upstream', { uri: 'amqp://admin:pw@/shop' }, true],
  ['shovel', { 'src-uri': 'amqp://admin:pw@/other' }, false],
  ['shovel', { 'src-uri': 'amqp://admin:pw@mq9/shop' }, false],
  ['shovel', { 'src-uri': 'amqp://app:pw@/shop' }, false],
])("a %s with %j shares rabbitctl's login and blocks finish: %s", async (component, value, blocks) => {
  const scene = lockedOut({}, { way: 'beside', into: 'new', done: ['let-in'] });
  scene.answers.parameters = [{ component, name: 'theirs', vhost: 'other', value }];
  const given = [clusterOf(scene), { members: [] }, { overrides: [], migration: { vhost: 'shop', end: 'finish' } }];
  const { verdicts } = await planRun(...(given as unknown as Parameters<typeof planRun>));
  expect(verdicts.map(toStored).some(({ level, message }) => level === 'blocker' && message.endsWith(': theirs'))).toBe(
    blocks,
  );
});

it.each([
  [false, ['run', 'abort']],
  [true, ['abort']],
])('status offers the commands for a migration without a lock (aborting: %s)', async (aborting, offered) => {
  const { details = [] } = await migrationStatus(clusterOf(lockedOut({}, { aborting })));
  expect(details.flatMap((line) => /migrate-queues (\w+) .*shop/.exec(line)?.[1] ?? [])).toEqual(offered);
});
