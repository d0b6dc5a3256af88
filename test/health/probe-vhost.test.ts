import { expect, it } from 'vitest';
import { NotFound, NotPermitted } from '../../src/errors.js';
import { chooseVhost, requireEntry } from '../../src/health/probe/choose-vhost.js';
import { fakeApi } from '../commands/fakes.js';

const [prepared, closed, external] = ['rabbitctl-probe', new NotPermitted('refused'), new NotFound('Not Found')];

const choose = (tag: string, exchanges: unknown, permissions: unknown) =>
  chooseVhost(
    fakeApi({
      'GET whoami': { name: 'ops', tags: [tag] },
      'GET vhosts': [{ name: prepared }],
      [`GET exchanges/${prepared}`]: exchanges,
      'GET users/ops/permissions': permissions,
    }),
    'new',
  );

it.each([
  ['an external administrator with access', 'administrator', [], external, prepared],
  ['an external administrator with an internal namesake', 'administrator', [], [], prepared],
  ['an external administrator without access', 'administrator', closed, external, 'new'],
  ['an internal administrator', 'administrator', [], [{ vhost: prepared }], 'new'],
  ['a monitoring user with access', 'monitoring', [], closed, prepared],
])('%s', async (_, tag, exchanges, permissions, vhost) => {
  expect(await choose(tag, exchanges, permissions)).toBe(vhost);
});

it('a login that can enter no virtual host for the probe is told to prepare one', async () => {
  const refusal = { hint: expect.stringContaining(prepared) };
  await expect(choose('monitoring', closed, closed)).rejects.toMatchObject(refusal);
  await expect(requireEntry(fakeApi({ 'GET exchanges/new': closed }), 'new')).rejects.toMatchObject(refusal);
});
