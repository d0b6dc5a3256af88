import { expect, it } from 'vitest';
import { findPolicyTies } from '../../../src/checks/topology/policy-ties.ts';
import { NotPermitted } from '../../../src/errors.ts';
import { noteJson } from '../../../src/health/report.ts';
import { fakeApi, type Seen } from '../../commands/fakes.ts';

const policy = (name: string, more: object = {}) => ({
  ...{ vhost: '/', name, pattern: '^a', 'apply-to': 'all', priority: 0, definition: { 'max-length': 1 } },
  ...more,
});

async function tiesOf(
  policies: unknown,
  operatorPolicies: readonly object[] = [],
  seen: Seen[] = [],
  used = ['x', 'y', 'z'],
  applied = '',
) {
  const answers = {
    ...{ 'GET policies': policies, 'GET operator-policies': operatorPolicies },
    'GET queues': ['a1', 'b'].map((name) => ({ vhost: '/', name, type: 'classic', policy: applied })),
    'GET exchanges': ['', 'a2'].map((name) => ({ vhost: '/', name, policy: applied })),
  };
  const listed = [
    ...answers['GET queues'],
    ...['/', 'shop'].flatMap((vhost) =>
      used.map((policy) => ({ vhost, name: `uses-${policy}`, type: 'classic', policy, operator_policy: policy })),
    ),
  ];
  return (await findPolicyTies(fakeApi(answers, seen), '4.2.5', listed)).map(noteJson);
}

it('names the policies and all their common objects once', async () => {
  expect(await tiesOf([policy('y'), policy('x')])).toMatchObject([
    {
      message: 'the policies x, y have priority 0 and match queue a1, exchange a2',
      advice: expect.stringContaining('rabbitctl update_policy --priority 1 x'),
    },
  ]);
});

it('lists the queues itself if no check has', async () => {
  const queues = [{ vhost: '/', name: 'a1', type: 'classic' }];
  const answers = { 'GET policies': [policy('x'), policy('y')], 'GET queues': queues };
  const api = fakeApi({ ...answers, 'GET operator-policies': [], 'GET exchanges': [] });
  expect(await findPolicyTies(api, '4.2.5', undefined)).toMatchObject([{ objects: [{ name: 'a1' }] }]);
});

it('says which policy applies and what is lost, and prefers neither', async () => {
  const retry = policy('y', { definition: { 'max-length': 1, 'message-ttl': 5 } });
  const [note] = await tiesOf([policy('x'), retry], [], [], undefined, 'x');
  expect(note).toMatchObject({
    advice: expect.stringMatching(/x applies\. These keys of y have no effect there: message-ttl\..*1 x\n.*1 y$/s),
  });
});

it.each([
  ['a higher policy decides', [policy('x'), policy('y'), policy('z', { priority: 1 })]],
  ['the patterns match different objects', [policy('x'), policy('y', { pattern: '^b' })]],
  ['one is for another queue type', [policy('x'), policy('y', { 'apply-to': 'quorum_queues' })]],
])('has no note if %s', async (_, policies) => {
  expect(await tiesOf(policies)).toEqual([]);
});

it('lists no objects if equal priorities are in different virtual hosts or of different kinds', async () => {
  const seen: Seen[] = [];
  expect(await tiesOf([policy('x'), policy('y', { vhost: 'shop' })], [policy('z')], seen)).toEqual([]);
  expect(seen).toHaveLength(2);
});

it('compares operator policies for queues', async () => {
  expect(await tiesOf([], [policy('x'), policy('y')])).toMatchObject([
    { names: ['queue a1'], advice: expect.stringContaining('--operator') },
  ]);
});

it('says what it could not compare', async () => {
  expect(await tiesOf([policy('x'), policy('y', { pattern: '(?i)^A', 'apply-to': 'queues' })])).toMatchObject([
    { message: expect.stringContaining('may match queue a1') },
  ]);
  expect(await tiesOf(new NotPermitted('no'))).toMatchObject([{ message: 'priorities were not compared: no' }]);
});

it.each([
  [{ priority: -1 }, 'it matches a1, but "x" has the higher priority 0', 'update_policy --priority 1 --dry-run idle'],
  [
    { priority: 1, definition: { 'max-length': 1, 'delivery-limit': 5 } },
    'it matches a1, but classic queues do not support delivery-limit of "idle"',
    'update_policy --unset delivery-limit idle',
  ],
  [{ priority: 1, pattern: '^c' }, 'its pattern matches nothing', 'list_queues'],
])('says why a policy applies to nothing: %j', async (more, why, command) => {
  expect(await tiesOf([policy('x'), policy('idle', more)])).toMatchObject([
    { message: `policies apply to nothing: idle (${why})`, advice: expect.stringContaining(command) },
  ]);
});

it('does not call a policy idle that applies to an exchange, or that only the broker can match', async () => {
  const forExchange = policy('e', { pattern: '^a2', definition: { 'alternate-exchange': 'rest' } });
  expect(await tiesOf([forExchange, policy('i', { pattern: '(?i)^B', priority: -1 })])).toEqual([]);
});
