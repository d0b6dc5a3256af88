import { expect, it } from 'vitest';
import type { Binding } from '../../../src/api/topology.ts';
import { Unavailable } from '../../../src/errors.ts';
import { restoreRings, saveRings } from '../../../src/runs/migration/keep-keys.ts';
import { ringVerdicts } from '../../../src/runs/vhosts/hash-rings.ts';
import { lockedOut } from './migration-scene.ts';

const base64 = (text = '') => Buffer.from(text).toString('base64');

/** A migration of `orders` and `mail`, which share a consistent-hash exchange with `other`. */
function hashed() {
  const scene = lockedOut({ orders: 0, mail: 0, other: 0 });
  const { answers, run } = scene;
  const bindingOf = (destination: string): Binding => ({
    ...{
      source: 'hash',
      destination,
      destination_type: 'queue',
      routing_key: '10',
      properties_key: '10',
      arguments: {},
    },
  });
  const state = { ring: ['orders', 'other', 'mail'], hasTool: true };
  answers['exchanges/shop'] = [{ name: 'hash', type: 'x-consistent-hash' }];
  answers['bindings/shop'] = () => state.ring.toSorted().map(bindingOf);
  for (const name of state.ring) {
    const path = `bindings/shop/e/hash/q/${name}`;
    answers[path] = () => state.ring.filter((one) => one === name).map(bindingOf);
    answers[`POST ${path}`] = () => state.ring.includes(name) || state.ring.push(name);
    answers[`DELETE ${path}/10`] = () => state.ring.splice(state.ring.indexOf(name), 1);
  }
  const tool = async () => {
    if (!state.hasTool) throw new Unavailable('no SSH');
    const lines = [...new Set(state.ring)].map((name) => `line ${base64('hash')} queue ${base64(name)} 10\n`);
    return { code: 0, stdout: lines.join(''), stderr: '' };
  };
  Object.assign(run.engine.cluster, { members: async () => [{ name: 'rabbit@mq1', tool }] });
  return { run, state };
}

it.each([[['other', 'mail', 'orders']], [['mail', 'orders']]])('restores the order of a ring from %j', async (left) => {
  const { run, state } = hashed();
  await saveRings(run);
  state.ring = left;
  await restoreRings(run);
  expect(state.ring).toEqual(['orders', 'other', 'mail']);
});

it.each([
  [{ hasTool: false }, 'needs the node tool: no SSH'],
  [{ ring: ['orders', 'mail', 'orders'] }, 'bound twice'],
])('changes no ring that it cannot build again: %j', async (change, reason) => {
  const { run, state } = hashed();
  Object.assign(state, change);
  await expect(saveRings(run)).rejects.toThrow(reason);
  Object.assign(run.engine.plan.options, { overrides: ['moved-keys'] });
  await saveRings(run);
  expect(run.record.rings).toBeUndefined();
});

it('blocks a plan that would move keys, unless that is allowed', () => {
  const found = { rings: [], problem: 'keys move' };
  expect(ringVerdicts('shop', found)).toMatchObject([{ level: 'blocker', override: 'moved-keys' }]);
  expect(ringVerdicts('shop', found, ['moved-keys'])).toMatchObject([{ level: 'warning' }]);
});
