import { expect, it } from 'vitest';
import type { Policy } from '../../src/api/policies.ts';
import { importedPolicyVerdicts } from '../../src/checks/preflight/imported-policies.ts';
import { judgePolicyWrites, type PolicyWrite } from '../../src/definitions/policy-losses.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';
import { TimedOut, Unavailable } from '../../src/errors.ts';
import { type Answers, fakeApi } from '../commands/fakes.ts';

const policy = (name: string, priority: number, definition: Record<string, unknown>, pattern = '^inv') => ({
  vhost: '/',
  name,
  priority,
  definition,
  pattern,
});
const [tight, roomy] = [policy('tight', 0, { 'max-length': 100 }), policy('roomy', 5, { 'max-length': 9000 })];
const set = (one: Policy, kind: PolicyWrite['kind'] = 'policies'): PolicyWrite => ({
  kind,
  vhost: '/',
  name: one.name ?? '',
  policy: one,
});
const clear = (name: string): PolicyWrite => ({ kind: 'policies', vhost: '/', name });

const clusterWith = (stored: readonly Policy[], more: Answers = {}) => ({
  api: fakeApi({
    'GET policies/%2F': stored,
    'GET operator-policies/%2F': [],
    'GET queues/%2F': [
      { name: 'invoices', type: 'classic', policy: stored[0]?.name, state: 'running', messages_ready: 5000 },
    ],
    ...more,
  }),
  version: async () => ({ rabbitmq: '4.2.5', erlang: '27' }),
  answering: () => Promise.reject(new Unavailable('no SSH', { reached: false })),
});

const cut = 'max-length would delete 4900 of 5000 messages';
const rejecting = policy('full', 0, { 'max-length': 100, overflow: 'reject-publish' });
const routed = policy('routed', 0, { 'dead-letter-exchange': 'dlx' }, '(?i)INV');

it.each<[string, Policy[], PolicyWrite[], string | undefined]>([
  ['a new limit', [], [set(tight)], cut],
  ['an operator policy', [roomy], [set(tight, 'operator-policies')], cut],
  ['clearing a policy that hides another', [roomy, tight], [clear('roomy')], cut],
  ['a tie', [roomy], [set({ ...tight, priority: 5 })], cut],
  ['a limit that the next write lifts', [], [set(tight), set(roomy)], `${cut}, before a later policy raises`],
  ['a lost dead letter exchange', [routed], [clear('routed')], 'it would lose its dead letter exchange'],
  ['a limit below a higher policy', [], [set(roomy), set(tight)], undefined],
  ['a policy that is already there', [tight], [set(tight)], undefined],
  ['a limit that comes together with its overflow', [], [set(rejecting)], cut],
  [
    'a limit for a queue that already rejects',
    [policy('full', 0, { overflow: 'reject-publish' })],
    [set(rejecting)],
    undefined,
  ],
  ['a TTL, which present messages do not get', [], [set(policy('brief', 0, { 'message-ttl': 1 }))], undefined],
  ['a new priority for a pattern that only the broker matches', [routed], [set({ ...routed, priority: 1 })], undefined],
])('judges %s', async (_, stored, writes, text) => {
  const { losses } = await judgePolicyWrites(clusterWith(stored).api, writes, '4.2.5');
  expect(losses.map((loss) => loss.text)).toEqual(text === undefined ? [] : [expect.stringContaining(text)]);
});

it('reads the policies and queues of many virtual hosts at once', async () => {
  const queues = [{ vhost: '/', name: 'invoices', state: 'running', messages_ready: 5000 }];
  const api = fakeApi({
    'GET queues': queues,
    'GET policies': [],
    'GET operator-policies': [],
    'GET queues/%2F': queues,
  });
  const writes = ['/', ...'abcdefghijk'].map((vhost) => ({ ...set(tight), vhost }));
  expect(await judgePolicyWrites(api, writes, '4.2.5')).toMatchObject({
    changed: [{ vhost: '/', queue: 'invoices', keys: ['max-length'] }],
    losses: [{ messages: 4900 }],
  });
});

it.each([
  [{}, cut],
  [{ 'GET queues/%2F': new TimedOut('slow') }, 'could not be checked'],
])('a run that imports policies blocks', async (answers, text) => {
  const parameters = [{ vhost: '/', component: 'operator_policy', name: 'tight', value: tight }];
  const { objects } = parseDefinitions(JSON.stringify({ parameters, policies: [{ name: 7 }] }), 'backup');
  expect(await importedPolicyVerdicts(clusterWith([], answers), objects)).toMatchObject([
    { level: 'blocker', override: 'message-loss', problem: expect.stringContaining(text) },
  ]);
});

const holding = (queue: object) => ({ 'GET queues/%2F': [{ name: 'invoices', state: 'running', ...queue }] });

it.each([
  ['3.13.7', 1],
  ['4.0.5', 0],
])('knows whether the expires of a policy outranks the argument of a quorum queue on %s', async (version, count) => {
  const queue = { type: 'quorum', policy: 'week', arguments: { 'x-expires': 60_000 }, messages_ready: 7 };
  const { api } = clusterWith([policy('week', 0, { expires: 604_800_000 })], holding(queue));
  expect((await judgePolicyWrites(api, [clear('week')], version)).losses).toHaveLength(count);
});

it.each<[string, Policy[], Policy, RegExp]>([
  ['classic', [], tight, /^Let consumers empty these queues/],
  [
    'classic',
    [policy('dead', 0, { 'dead-letter-exchange': 'dlx' })],
    roomy,
    /^To keep dead-letter-exchange .* set_policy --priority 6 .*invoices-kept .*'\{"dead-letter-exchange":"dlx"\}'$/,
  ],
  [
    'stream',
    [policy('old', 0, { 'max-age': '7D' })],
    policy('new', 1, { 'max-age': '1h' }),
    /^To keep max-age .*"7D"\}'$/,
  ],
  ['stream', [], policy('new', 1, { 'max-age': '1h' }), /^To keep max-age .* change the imported policy.*\.$/],
])('the advice for a %s queue fits its blocker (%#)', async (type, stored, imported, advice) => {
  const cluster = clusterWith(
    stored,
    holding({ type, policy: stored[0]?.name, messages_ready: 5000, ...(type === 'stream' && { state: 'down' }) }),
  );
  const { objects } = parseDefinitions(JSON.stringify({ policies: [imported] }), 'backup');
  expect(await importedPolicyVerdicts(cluster, objects)).toMatchObject([{ advice: expect.stringMatching(advice) }]);
});
