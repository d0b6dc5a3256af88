import { expect, it } from 'vitest';
import { NotFound, NotPermitted } from '../../src/errors.ts';
import { chooseVhost } from '../../src/health/probe/choose-vhost.ts';
import { tripFindings } from '../../src/health/probe/findings.ts';
import { fakeApi } from '../commands/fakes.ts';

const [prepared, missing] = ['rabbitctl-probe', new NotFound('Not Found')];

const choose = (whoami: object, user: object, vhost = prepared) =>
  chooseVhost(
    fakeApi({
      'GET whoami': { name: 'ops', tags: ['administrator'], ...whoami },
      'GET users/ops': user,
      'GET vhosts': [{ name: vhost }],
      'GET exchanges': [{ vhost }],
    }),
    'new',
  );

it.each([
  ['an external administrator', {}, missing, prepared],
  ['an external administrator with an internal namesake', { is_internal_user: false }, {}, prepared],
  ['an internal administrator', {}, {}, 'new'],
  ['a monitoring user', { tags: ['monitoring'] }, new NotPermitted('refused'), prepared],
])('the virtual host of %s', async (_, whoami, user, vhost) => {
  expect(await choose(whoami, user)).toMatchObject({ vhost });
});

it('an external administrator who cannot enter a new virtual host is told to prepare one', async () => {
  const { vhost, advice } = await choose({}, missing, '/');
  const failure = { step: 'connect', error: new NotPermitted('refused', { hint: 'set_permissions' }) } as const;
  const [finding] = tripFindings([{ node: undefined, type: 'classic', times: {}, failure }], advice);
  expect([vhost, finding?.advice]).toEqual(['new', expect.stringContaining(`add_vhost ${prepared}`)]);
});
