import { describe, expect, it, vi } from 'vitest';
import type { Policy } from '../../src/api/policies.js';
import { importedPolicyVerdicts } from '../../src/checks/preflight/imported-policies.js';
import { invokedTool } from '../../src/cli/program.js';
import {
  confirmParameterWrite,
  confirmPolicyWrite,
  confirmPolicyWrites,
  confirmUnreadPolicies,
} from '../../src/cli/support/policy-writes.js';
import { judgePolicyWrites, type PolicyWrite, policyWritesOf } from '../../src/definitions/policy-losses.js';
import { limitKeys } from '../../src/definitions/queue-limits.js';
import { parseDefinitions } from '../../src/definitions/read-definitions.js';
import { TimedOut } from '../../src/errors.js';
import { type Answers, fakeApi } from '../commands/fakes.js';

vi.mock('../../src/cli/program.js', { spy: true });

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
    return {
      cluster: clusterWith([], more),
      flags: {},
      interactive: onTerminal,
      onTerminal,
      hidesNotes: false,
      notes,
      note,
      confirm,
    };
  }

  it('asks on a terminal', async () => {
    const parameter = { component: 'operator_policy', vhost: '/', name: 'tight', value: tight };
    await expect(confirmPolicyWrite(contextOf(true), set(tight))).rejects.toThrow('not confirmed');
    await expect(confirmParameterWrite(contextOf(true), parameter)).rejects.toThrow('not confirmed');
  });

  it('asks if one virtual host cannot be judged, and names the losses of the others', async () => {
    const context = contextOf(true, { 'GET policies/a': new TimedOut('slow'), 'GET operator-policies/a': [] });
    const unknown = { ...set(tight), vhost: 'a' };
    await expect(confirmPolicyWrites(context, [unknown], 'Import?')).rejects.toThrow('not confirmed');
    await expect(confirmPolicyWrites(context, [unknown, set(tight)], 'Import?')).rejects.toThrow('not confirmed');
    expect(context.notes.at(-1)).toContain(cut);
  });

  it('asks before it imports a file that it cannot read', async () => {
    await expect(confirmUnreadPolicies(contextOf(true), 'Import?')).rejects.toThrow('not confirmed');
    const script = contextOf(false);
    await confirmUnreadPolicies(script, 'Import?');
    expect(script.notes).toEqual([expect.stringContaining('policies were not checked')]);
  });

  it('of the node tool warns without a question if stdout is redirected', async () => {
    const context = { ...contextOf(false), interactive: true };
    await confirmPolicyWrite(context, set(tight));
    expect(context.notes.at(-1)).toContain(cut);
  });

  it('only writes through a link, also on a terminal', async () => {
    const context = contextOf(true);
    vi.mocked(invokedTool).mockReturnValueOnce('rabbitmqctl');
    await confirmPolicyWrite(context, set(tight));
    expect(context.notes).toEqual([]);
  });

  it.each([...limitKeys, 'overflow', 'queue-version'])(
    'in a script reads only if %s can cost messages',
    async (key) => {
      const context = contextOf(false, { 'GET policies/%2F': new TimedOut('slow') });
      await confirmPolicyWrite(context, set(policy('p', 0, { [key]: 1 })));
      expect(context.notes).toHaveLength(key === 'queue-version' ? 0 : 1);
    },
  );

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

const holding = (queue: object) => ({ 'GET queues/%2F': [{ name: 'invoices', state: 'running', ...queue }] });

it.each([
  ['3.13.7', 1],
  ['4.0.5', 0],
])('knows whether the expires of a policy outranks the argument of a quorum queue on %s', async (version, count) => {
  const queue = { type: 'quorum', policy: 'week', arguments: { 'x-expires': 60_000 }, messages_ready: 7 };
  const { api } = clusterWith([policy('week', 0, { expires: 604_800_000 })], holding(queue));
  expect((await judgePolicyWrites(api, [clear('week')], version)).losses).toHaveLength(count);
});

it('finds a policy among the parameters of a file', () => {
  const parameters = [{ vhost: '/', component: 'policy', name: 'tight', value: tight }];
  expect(policyWritesOf(parseDefinitions(JSON.stringify({ parameters }), 'file'))).toMatchObject([
    { kind: 'policies', name: 'tight', policy: { definition: tight.definition } },
  ]);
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
  const cluster = clusterWith(stored, holding({ type, policy: stored[0]?.name, messages_ready: 5000 }));
  const { objects } = parseDefinitions(JSON.stringify({ policies: [imported] }), 'backup');
  expect(await importedPolicyVerdicts(cluster, objects)).toMatchObject([{ advice: expect.stringMatching(advice) }]);
});
