import { expect, test } from 'vitest';
import { parseMoveInput } from '../../src/operations/move-messages/options.ts';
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
