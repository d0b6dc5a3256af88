import { describe, expect, it } from 'vitest';
import type { Policy } from '../../src/api/policies.js';
import { importedPolicyVerdicts } from '../../src/checks/preflight/imported-policies.js';
import { confirmParameterWrite, confirmPolicyWrite, confirmPolicyWrites } from '../../src/cli/support/policy-writes.js';
import { judgePolicyWrites, type PolicyWrite } from '../../src/definitions/policy-losses.js';
import { parseDefinitions } from '../../src/definitions/read-definitions.js';
import { TimedOut } from '../../src/errors.js';
import { type Answers, fakeApi } from '../commands/fakes.js';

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
});

const cut = 'max-length would delete 4900 of 5000 messages';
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
  ['a limit that rejects', [], [set(policy('full', 0, { 'max-length': 1, overflow: 'reject-publish' }))], undefined],
  ['a new priority for a pattern that only the broker matches', [routed], [set({ ...routed, priority: 1 })], undefined],
])('judges %s', async (_, stored, writes, text) => {
  const { losses } = await judgePolicyWrites(clusterWith(stored).api, writes, '4.2.5');
  expect(losses.map((loss) => loss.text)).toEqual(text === undefined ? [] : [expect.stringContaining(text)]);
});

it('reads the policies of many virtual hosts at once, and no queues of those that are new', async () => {
  const { api } = clusterWith([], { 'GET vhosts': [{ name: '/' }], 'GET policies': [], 'GET operator-policies': [] });
  const writes = ['/', ...'abcdefghijk'].map((vhost) => ({ ...set(tight), vhost }));
  expect(await judgePolicyWrites(api, writes, '4.2.5')).toMatchObject({
    changed: [{ vhost: '/', queue: 'invoices', keys: ['max-length'] }],
    losses: [{ messages: 4900 }],
  });
});

describe('a plain command', () => {
  function contextOf(onTerminal: boolean, more?: Answers) {
    const notes: string[] = [];
    const note = (line: string) => void notes.push(line);
    const confirm = async () => false;
    return { cluster: clusterWith([], more), flags: {}, interactive: onTerminal, onTerminal, notes, note, confirm };
  }

  it('asks on a terminal', async () => {
    const parameter = { component: 'operator_policy', vhost: '/', name: 'tight', value: tight };
    await expect(confirmPolicyWrite(contextOf(true), set(tight))).rejects.toThrow('not confirmed');
    await expect(confirmParameterWrite(contextOf(true), parameter)).rejects.toThrow('not confirmed');
  });

  it.each([
    [{}, cut],
    [{ 'GET queues/%2F': new TimedOut('slow') }, 'is unknown: slow'],
  ])('only warns in a script', async (answers, text) => {
    const context = contextOf(false, answers);
    await confirmPolicyWrites(context, [set(tight)], 'Import?');
    expect(context.notes.at(-1)).toContain(text);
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
