import { describe, expect, it } from 'vitest';
import clearPolicy from '../../src/commands/clear_policy.ts';
import { planPolicyUpdates } from '../../src/definitions/policy-updates.ts';
import { previewPolicy } from '../../src/definitions/single-policy.ts';
import { type Answers, fakeApi, requests, runCommand } from './fakes.ts';

const keepDead = {
  vhost: '/',
  name: 'dead',
  pattern: '^ord',
  'apply-to': 'all',
  priority: 0,
  definition: { 'dead-letter-exchange': 'dlx' },
};
const orders = { vhost: '/', name: 'orders', type: 'classic', policy: 'dead' };
const world: Answers = {
  'GET policies/%2F': [keepDead],
  'GET operator-policies/%2F': [],
  'GET queues/%2F': [orders],
  'GET exchanges/%2F': [],
};
const other = { pattern: '^ord', 'apply-to': 'all', priority: 1, definition: { 'queue-version': 2 } };

function contextOf(answers: Answers, name = 'new') {
  const notes: string[] = [];
  const cluster = {
    api: fakeApi({ ...world, ...answers }),
    version: async () => ({ rabbitmq: '4.2.5', erlang: '27' }),
  };
  return { notes, cluster, args: { name }, flags: { vhost: '/' }, note: (line: string) => void notes.push(line) };
}

describe('a dry run', () => {
  const said = async (more: object, answers: Answers = {}, name?: string) => {
    const context = contextOf(answers, name);
    await previewPolicy(context, 'policies', { ...other, ...more });
    return context.notes.join('\n');
  };

  it.each([
    [{}, '1 queue in / (orders) would have policy "new" instead of policy "dead", and lose dead-letter-exchange.'],
    [{ priority: 0 }, 'their priorities are equal), and may lose dead-letter-exchange.'],
    [{ priority: -1 }, 'would keep policy "dead", because "dead" has the higher priority 0.'],
    [{ definition: { 'delivery-limit': 5 } }, 'because classic queues do not support delivery-limit of "new".'],
    [{ 'apply-to': 'streams' }, 'because "new" is only for streams.'],
    [{ pattern: '^x' }, 'policy "new" would apply to nothing'],
    [
      { pattern: '(?i)ORD' },
      'Warning: 1 queue in / (orders) could get another policy, and lose dead-letter-exchange: rabbitctl cannot evaluate',
    ],
    [{ definition: { 'delayed-retry-type': 'all' } }, 'instead of policy "dead", and lose dead-letter-exchange.'],
  ])('with %j', async (more, text) => {
    expect(await said(more)).toContain(text);
  });

  it('names the keys that a new definition of the same policy lacks', async () => {
    expect(await said({}, {}, 'dead')).toContain('would keep policy "dead", and lose dead-letter-exchange.');
  });

  it('does not count a key that an argument sets', async () => {
    const queues = [{ ...orders, arguments: { 'x-dead-letter-exchange': 'own' } }];
    expect(await said({}, { 'GET queues/%2F': queues })).not.toContain('lose');
  });

  it.each([
    ['classic', 'dead-letter-exchange', 'dlx', 'own', 'the argument x-dead-letter-exchange = "own" overrides it'],
    ['classic', 'max-length', 100, 10, 'the argument x-max-length = 10 overrides it'],
    ['classic', 'max-length', 5, 10, undefined],
    ['classic', 'max-length', 10, 10, undefined],
    ['quorum', 'overflow', 'drop-head', 'reject-publish', undefined],
    ['stream', 'max-length-bytes', 100, 10, undefined],
    ['stream', 'stream-max-segment-size-bytes', 100, undefined, 'an existing stream keeps the segment size'],
    ['stream', 'stream-max-segment-size-bytes', 100, 100, undefined],
  ])('says whether a %s queue ignores %s = %j beside the argument %j', async (type, key, value, argument, reason) => {
    const queues = ['orders', 'ordered'].map((name) => ({ name, type, arguments: { [`x-${key}`]: argument } }));
    const text = await said({ definition: { [key]: value } }, { 'GET queues/%2F': queues });
    if (reason === undefined) expect(text).not.toContain('no effect');
    else expect(text).toContain(`${key} would have no effect on 2 queues in / (orders, ordered): ${reason}`);
  });

  it('names an exchange that loses its alternate exchange', async () => {
    const answers = {
      'GET policies/%2F': [{ ...keepDead, definition: { 'alternate-exchange': 'rest' } }],
      'GET exchanges/%2F': [{ name: 'ordered' }],
    };
    expect(await said({}, answers)).toMatch(/1 exchange in \/ \(ordered\) .* lose alternate-exchange/);
  });

  it('of clear_policy deletes nothing', async () => {
    const given = { args: { name: 'dead' }, flags: { 'dry-run': true }, answers: world };
    const { notes, seen } = await runCommand(clearPolicy, given);
    expect(notes[0]).toContain('would have no policy instead of policy "dead", and lose dead-letter-exchange');
    expect(requests(seen).filter((request) => !request.startsWith('GET'))).toEqual([]);
  });
});

it.each([
  [{ novelty: 1 }, 2, { changesReach: false }],
  [{ 'ha-sync-batch-size': 5 }, 2, { changesReach: true }],
  [{}, 0, { changesReach: false }],
  [{}, -2, { changesReach: false }],
])('update_policy beside a policy with %j, to the priority %i', async (keys, priority, expected) => {
  const policies = [
    { ...keepDead, definition: { ...keepDead.definition, ...keys } },
    { ...other, vhost: '/', name: 'new', priority: -1 },
  ];
  const { cluster, note } = contextOf({
    'GET policies/%2F': policies,
    'GET nodes': [],
    'GET overview': {},
    'GET feature-flags': [],
  });
  const edit = { kind: 'policies', vhost: '/', name: 'new', pattern: undefined, set: [], unset: [], priority } as const;
  expect(await planPolicyUpdates(cluster, note, edit)).toMatchObject(expected);
});
