// rabbitmq_4.0.0 is neither enabled nor advised while it would ruin a quorum queue.
import { describe, expect, test } from 'vitest';
import { ApiUnavailable } from '../../../src/api/errors.ts';
import type { Snapshot } from '../../../src/checks/facts/snapshot.ts';
import { checkFeatureFlags } from '../../../src/checks/features/features.ts';
import { mendExpression } from '../../../src/checks/features/old-queues.ts';
import { flags as flagsCheck } from '../../../src/checks/preflight/features.ts';
import enableFeatureFlag from '../../../src/commands/enable_feature_flag.ts';
import { type CliError, Unavailable } from '../../../src/errors.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { enableFlags } from '../../../src/runs/steps/enable-flags.ts';
import { fakeApi, instanceOf } from '../../commands/fakes.ts';
import { three, upgradeTo, verdictLines } from '../preflight/surveys.ts';

const names = ['rabbitmq_4.0.0', 'rabbitmq_4.1.0', 'other'];
const ruin = 'rabbitmq_4.0.0 would ruin these quorum queues, which still have the format of 3.13: orders in shop';

/** One old queue, which the mending updates unless a replica is `missing`. */
function broker({ version = '4.2.5', missing = '', hasSsh = true, httpError = undefined as Error | undefined } = {}) {
  const state = { isOld: true, enabled: [] as string[], toolCalls: 0 };
  const flags = () =>
    names.map((name) => ({ name, stability: 'stable', state: state.enabled.includes(name) ? 'enabled' : 'disabled' }));
  const api = fakeApi({
    'GET feature-flags': httpError ?? flags,
    'GET overview': { rabbitmq_version: version },
    'GET nodes': [{ name: 'rabbit@mq1', running: true }],
    ...Object.fromEntries(
      names.map((name) => [`PUT feature-flags/${name}/enable`, () => void state.enabled.push(name)]),
    ),
  });
  const answer = () =>
    `${state.isOld ? `old ${btoa('shop\0orders')}${missing && ` ${missing}`}\n` : ''}versions_asked\n`;
  const tool = async (_tool: string, [, expression]: readonly string[]) => {
    state.toolCalls++;
    if (!hasSsh) throw new Unavailable('no way to mq1');
    if (expression === mendExpression && missing === '') state.isOld = false;
    return { code: 0, stdout: answer(), stderr: '' };
  };
  const node = { name: 'rabbit@mq1', api, tool };
  const cluster = { api, nodes: [node], answering: async () => node, version: async () => ({ rabbitmq: version }) };
  return { state, node, cluster, version, flags, answer };
}
type Broker = ReturnType<typeof broker>;

describe('enable_feature_flag', () => {
  async function enable({ cluster }: Broker, feature_flag: string, apiOnly = false) {
    const notes: string[] = [];
    const context = { args: { feature_flag }, flags: {}, cluster, settings: { apiOnly: { value: apiOnly } } };
    const command = instanceOf(enableFeatureFlag, { ...context, note: (line: string) => notes.push(line) });
    const error = await command.run().then(
      () => undefined,
      (thrown: CliError) => thrown,
    );
    return { error, notes };
  }

  test.each(['all', 'rabbitmq_4.0.0', 'rabbitmq_4.1.0'])('refuses %s, and enables nothing', async (name) => {
    const given = broker();
    const { error } = await enable(given, name);
    expect(error).toMatchObject({ exitCode: 69, message: ruin, hint: expect.stringContaining(mendExpression) });
    expect(given.state).toMatchObject({ isOld: true, enabled: [] });
  });

  test('refuses before it falls back to the node tool', async () => {
    const httpError = new ApiUnavailable('refused', 'no answer', { reached: false });
    expect((await enable(broker({ httpError }), 'all')).error?.message).toBe(ruin);
  });

  test.each([
    ['--api-only', true, 'HTTP does not show that'],
    ['no SSH', false, 'no way to mq1'],
  ])('works with %s, and says what it has not checked', async (_, apiOnly, reason) => {
    const given = broker({ hasSsh: false });
    const { notes } = await enable(given, 'all', apiOnly);
    expect(notes).toEqual([expect.stringMatching(`Not checked whether a quorum queue .*: ${reason}`)]);
    expect(given.state).toMatchObject({ enabled: names, toolCalls: apiOnly ? 0 : 1 });
  });

  test.each([
    ['4.2.5', 'other'],
    ['4.0.5', 'all'],
  ])('needs no SSH on %s for %s', async (version, name) => {
    const given = broker({ version });
    expect(await enable(given, name)).toEqual({ error: undefined, notes: [] });
    expect(given.state.toolCalls).toBe(0);
  });
});

test('health advises the remedy, and the flags only afterwards', async () => {
  const { node, state, version } = broker({ missing: 'rabbit@mq3' });
  const nodes = [{ name: node.name, node, overview: { rabbitmq_version: version }, view: [] }];
  const advice = async () =>
    String((await checkFeatureFlags({ nodes, apiOnly: false } as unknown as Snapshot)).found[0]?.advice);
  expect(await advice()).toMatch(/would ruin.*rabbitctl repair-node rabbit@mq3$/s);
  expect(await advice()).not.toMatch(/enable_feature_flag|eval/);
  state.isOld = false;
  expect(await advice()).toMatch(/^Turn them on.*enable_feature_flag rabbitmq_4\.0\.0/s);
});

test('no option lets a plan go to a version that requires the flag', async () => {
  const { flags, answer, version } = broker();
  const survey = three({ version, tools: { eval: { code: 0, stdout: answer() } } }, { flags: flags().slice(0, 2) });
  expect(verdictLines(await flagsCheck(survey, upgradeTo('4.3.6')))).toEqual([
    expect.stringMatching(/^blocker: 4\.3\.6 requires .*Leave the flags off for now.*, ok\.'$/s),
  ]);
});

describe('a run', () => {
  async function run({ cluster, node }: Broker, featureFlags: 'enable' | 'leave', options = {}) {
    const events: string[] = [];
    const engine = {
      ...{ cluster, members: [{ name: node.name, node }], outsiders: [], signal: new AbortController().signal },
      plan: { options },
      clock: { now: () => 0, sleep: async () => {} },
      stopwatch: { waiting: (work: () => unknown) => work() },
      emit: ({ event, message }: Record<string, string>) => events.push(`${event}: ${message}`),
    };
    await enableFlags(engine as unknown as Engine, 60, { featureFlags, khepri: false });
    return events;
  }

  test.each(['enable', 'leave'] as const)('mends the queue first with --feature-flags %s', async (choice) => {
    const given = broker();
    expect((await run(given, choice))[0]).toBe(
      'note: these quorum queues are now ready for rabbitmq_4.0.0: orders in shop',
    );
    expect(given.state).toMatchObject({ isOld: false, enabled: choice === 'enable' ? names : [] });
  });

  test('pauses a way, whose next steps need the flags', async () => {
    await expect(run(broker({ missing: 'rabbit@mq3' }), 'enable', { via: 'auto' })).rejects.toThrow(
      'repair-node rabbit@mq3',
    );
  });

  test.each([
    [{ missing: 'rabbit@mq3' }, 'repair-node rabbit@mq3'],
    [{ hasSsh: false }, 'Not checked'],
  ])('leaves the flags off with %o', async (facts, says) => {
    const given = broker(facts);
    expect(await run(given, 'enable')).toEqual([
      expect.stringMatching(`^warning: feature flags left disabled[^]*${says}`),
    ]);
    expect(given.state.enabled).toEqual([]);
  });
});
