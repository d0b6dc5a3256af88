import { expect, it } from 'vitest';
import type { Fields } from '../../src/api/definitions.ts';
import { DefinedObjects } from '../../src/definitions/defined-objects.ts';
import { type Inventory, judgeStaleObjects, prunedKinds } from '../../src/definitions/stale-objects.ts';

type Lists = Partial<Inventory['objects']>;

const queue = (name: string, more: Fields = {}) => ({ name, type: 'classic', ...more });
const exchange = (name: string, more: Fields = {}) => ({ name, type: 'direct', ...more });
const bound = (source: string, destination: string, key = '', type = 'queue') => ({
  source,
  destination,
  destination_type: type,
  routing_key: key,
});
const deadLetters = (to: string, key?: string) => ({
  arguments: { 'x-dead-letter-exchange': to, 'x-dead-letter-routing-key': key },
});
const all = { queues: [], exchanges: [], bindings: [], policies: [] };

/** Judges a cluster that has the objects of the file and the `extra` ones. The queue `busy` has messages. */
function judge(declared: Lists, extra: Lists) {
  const file = new DefinedObjects();
  const kinds = [...prunedKinds, 'parameters'] as const;
  for (const kind of kinds) for (const record of declared[kind] ?? []) file.add(kind, record);
  const objects = Object.fromEntries(kinds.map((kind) => [kind, [...(declared[kind] ?? []), ...(extra[kind] ?? [])]]));
  const inventory = {
    vhost: 'v',
    version: '4.2.5',
    file,
    lists: new Set(Object.keys(declared)),
    objects: objects as never,
  };
  const harm = { rule: 'in-use', problem: '', remedy: '' };
  return judgeStaleObjects(inventory, ({ name }) => (name === 'busy' ? harm : undefined));
}

const removed = (declared: Lists, extra: Lists) =>
  judge(declared, extra).removable.flatMap(({ kind, name }) => (kind === 'bindings' ? [] : name));

it.each<[string, Lists, Lists, string[]]>([
  ['a kind without a list', { policies: [] }, { queues: [queue('q')], policies: [{ name: 'p' }] }, ['p']],
  [
    'only the dead letter targets of the routing key',
    all,
    {
      queues: [queue('busy', deadLetters('dlx', 'a')), queue('a', deadLetters('', 'busy')), queue('b')],
      exchanges: [exchange('dlx')],
      bindings: [bound('dlx', 'a', 'a'), bound('dlx', 'b', 'b')],
    },
    ['b'],
  ],
  [
    'the queue that a dead letter finds by its first routing key',
    all,
    { queues: [queue('busy', deadLetters('')), queue('a'), queue('b')], bindings: [bound('amq.direct', 'busy', 'a')] },
    ['b'],
  ],
  [
    'the last dead letter target of a declared queue',
    { ...all, queues: [queue('q', deadLetters('dlx'))], exchanges: [exchange('dlx')] },
    { queues: [queue('dlq'), queue('tap', { exclusive: true })], bindings: [bound('dlx', 'dlq'), bound('dlx', 'tap')] },
    [],
  ],
  [
    'no dead letter target that the file replaces',
    { queues: [queue('q', deadLetters('dlx')), queue('new')], bindings: [bound('dlx', 'new')] },
    { queues: [queue('dlq')], exchanges: [exchange('dlx')], bindings: [bound('dlx', 'dlq')] },
    ['dlq'],
  ],
  [
    'the alternate exchange of a declared exchange',
    { ...all, exchanges: [exchange('in', { arguments: { 'alternate-exchange': 'rest' } })] },
    { queues: [queue('q')], exchanges: [exchange('rest')], bindings: [bound('rest', 'q')] },
    [],
  ],
  [
    'the destination of a shovel',
    all,
    { queues: [queue('in'), queue('q')], parameters: [{ name: 's', value: { 'dest-queue': 'in' } }] },
    ['q'],
  ],
  [
    'the last queue of an auto-delete exchange',
    { queues: [] },
    { queues: [queue('q')], exchanges: [exchange('x', { auto_delete: true })], bindings: [bound('x', 'q')] },
    [],
  ],
  ...['exclusive', 'auto_delete'].map((key): [string, Lists, Lists, string[]] => [
    `the last lasting queue of an auto-delete exchange, beside one that is ${key}`,
    { queues: [queue('tap', { [key]: true })] },
    {
      queues: [queue('q')],
      exchanges: [exchange('x', { auto_delete: true })],
      bindings: [bound('x', 'q'), bound('x', 'tap')],
    },
    [],
  ]),
  [
    'an exchange that delays messages, and all behind it',
    all,
    {
      queues: [queue('q'), queue('other')],
      exchanges: [exchange('later', { type: 'x-delayed-message' }), exchange('x')],
      bindings: [bound('later', 'x', 'a', 'exchange'), bound('x', 'q', 'a')],
    },
    ['other'],
  ],
  [
    'the queue behind a declared exchange that delays messages',
    { ...all, exchanges: [exchange('later', { type: 'x-delayed-message' })] },
    { queues: [queue('q')], bindings: [bound('later', 'q', 'a')] },
    [],
  ],
  [
    'no queue for the sake of its own entrance',
    all,
    {
      queues: [queue('q'), queue('rabbitctl-move.1')],
      exchanges: [exchange('q.rabbitctl', { auto_delete: true })],
      bindings: [bound('q.rabbitctl', 'q')],
    },
    ['q'],
  ],
  [
    'the exchange and the policy of an exclusive queue',
    all,
    {
      queues: [queue('tap', { exclusive: true })],
      exchanges: [exchange('x')],
      bindings: [bound('x', 'tap')],
      policies: [0, 1].map((priority) => ({ name: `p${priority}`, pattern: '^tap', priority, definition: {} })),
    },
    ['p0'],
  ],
  [
    'both ends of a binding of the file',
    { ...all, bindings: [bound('x', 'q')] },
    { queues: [queue('q')], exchanges: [exchange('x')] },
    [],
  ],
  [
    'an exchange whose bindings may not be pruned',
    { exchanges: [] },
    { queues: [queue('q')], exchanges: [exchange('x'), exchange('y')], bindings: [bound('x', 'q')] },
    ['y'],
  ],
])('pruning spares %s', (_, declared, extra, expected) => {
  expect(removed(declared, extra)).toEqual(expected);
});

it('spares a binding whose removal would take a queue out of a hash ring', () => {
  const ring = exchange('ring', { type: 'x-consistent-hash' });
  const declared = { queues: [queue('q')], exchanges: [ring], bindings: [bound('ring', 'q', '1')] };
  expect(judge(declared, { bindings: [bound('ring', 'q', '2')] }).spared).toMatchObject([
    { harm: { rule: 'hash-ring' } },
  ]);
});

it('names the dead letter targets that must go last', () => {
  const { deadLetterTargets } = judge(all, { queues: [queue('q', deadLetters('', 'dlq')), queue('dlq')] });
  expect([...deadLetterTargets]).toEqual(['dlq']);
});
