import { expect, test } from 'vitest';
import { MoveRun } from '../../src/operations/move-messages/move-run.ts';
import { parseMoveInput } from '../../src/operations/move-messages/options.ts';
import { unseenFindings } from '../../src/operations/move-messages/origin-plan.ts';
import { planMove } from '../../src/operations/move-messages/plan.ts';
import { MoveScene } from './move-scene.ts';

const filter = ['body.order.id=4711'];
const parse = (words: string, more: object) =>
  parseMoveInput(words.split(' '), { vhost: '/', to: 'orders', filter, ...more });

test('a dry run with --filter is the plan, and the run stores its conditions', () => {
  expect(parse('dead', { 'dry-run': true }).action).toBe('plan');
  expect(parse('dead', {}).options().move?.filter).toEqual(filter);
  expect(parse('dead', { filter: [] }).options().move).not.toHaveProperty('filter');
});

test.each([
  ['tenant=acme', 'no field "tenant"'],
  ['headers.x-delivery-count>3', 'its own plan raises that count'],
])('--filter %s is refused', (condition, problem) => {
  expect(parse('dead', { filter: [condition] }).options).toThrow(problem);
});

// The scene has no AMQP, so a plan that began to read would fail.
test.each([
  ['4.2.5', {}, 2, /each add a delivery.*dead-letter 2 messages/],
  ['4.2.5', {}, undefined, /Only the node tool can tell/],
  ['4.3.6', {}, 1, /killed or loses its connection.*dead-letter 1 message/],
  ['4.3.6', { 'x-delayed-retry-type': 'returned' }, 0, /has a delayed retry/],
  ['4.2.5', { 'x-single-active-consumer': true }, 0, /cannot search it/],
])('on %s, a quorum queue with %j and %s spent messages is not read', async (version, args, spent, problem) => {
  const scene = Object.assign(new MoveScene(), { version, spent });
  Object.assign(scene.dead, { type: 'quorum', arguments: args });
  const { verdicts } = await scene.plan({ filter });
  expect(JSON.stringify(verdicts.filter(({ level }) => level === 'blocker'))).toMatch(problem);
});

const optionsOf = (more: object) => parse('dead', { vhost: 'shop', 'state-timeout': {}, ...more }).options();

test('a plan that would lose messages reads nothing, even with --allow-message-loss', async () => {
  const scene = Object.assign(new MoveScene(), { spent: 2 });
  Object.assign(scene.dead, { type: 'quorum', arguments: {} });
  const options = optionsOf({ 'allow-message-loss': true });
  const { verdicts } = await planMove(scene.cluster, { members: [] } as never, options, undefined, undefined, true);
  expect(verdicts.filter(({ level }) => level === 'blocker')).toMatchObject([{ check: 'delivery-limit' }]);
});

test('after a fault, messages that have left the source do not count as moved', async () => {
  const scene = new MoveScene();
  const plan = { options: optionsOf({}), move: { messages: 1, targets: [{ queue: 'orders', messages: 1 }] } };
  const run = new MoveRun(scene.engine(plan as never), 30);
  await run.open();
  await run.save({ batch: { size: 1, isSound: false } });
  scene.dead.messages--;
  await run.recount(1);
  expect([run.left, run.progress.batch, run.progress.isEstimate]).toEqual([1, undefined, true]);
});

test.each([
  [{ filter }, 'blocker'],
  [{ filter, limit: 3 }, 'blocker'],
  [{ filter, limit: 2 }, 'warning'],
  [{}, 'warning'],
])('with %j and two matches, unseen messages are a %s', (more, level) => {
  const unseen = [{ level: 'warning', problem: 'a consumer holds one' } as const];
  expect(unseenFindings({ vhost: '/', source: 'dead', ...more }, 2, unseen)).toMatchObject([{ level }]);
});
