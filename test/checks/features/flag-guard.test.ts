// No flag is enabled or advised unless every member of the cluster allows it.
import { describe, expect, test } from 'vitest';
import { ApiUnavailable } from '../../../src/api/errors.ts';
import type { Snapshot } from '../../../src/checks/facts/snapshot.ts';
import { checkFeatureFlags } from '../../../src/checks/features/features.ts';
import { flags as flagsCheck } from '../../../src/checks/preflight/features.ts';
import { khepri } from '../../../src/checks/preflight/khepri.ts';
import enableFeatureFlag from '../../../src/commands/enable_feature_flag.ts';
import { type CliError, Unavailable } from '../../../src/errors.ts';
import { checkUpgrade } from '../../../src/operations/check-upgrade/check-upgrade.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { enableFlags } from '../../../src/runs/steps/enable-flags.ts';
import { administrator, fakeApi, instanceOf } from '../../commands/fakes.ts';
import { member, survey, upgradeTo, verdictLines } from '../preflight/surveys.ts';

interface Facts {
  version?: string;
  isDown?: boolean;
  /** Its own HTTP API and its statistics are missing. */
  isSilent?: boolean;
  /** Only its statistics describe it. */
  isBehindBalancer?: boolean;
  hasDelayed?: boolean;
  retained?: number;
}

const plugin = 'rabbitmq_delayed_message_exchange';
const noAnswer = new ApiUnavailable('refused', 'no answer', { reached: false });

/** Three members of 4.2.5, of which the last has these facts. They may change during the test. */
function clusterWith(last: Facts, { hasHttp = true, hasTool = true, stability = 'stable', listsNodes = true } = {}) {
  const enabled: string[] = [];
  const all = [{}, {}, last].map((facts: Facts, index) => ({ name: `rabbit@mq${index + 1}`, facts }));
  const versionOf = ({ version = '4.2.5' }: Facts) => version;
  const names = ['other', 'khepri_db'];
  const row = ({ name, facts }: (typeof all)[number]) => {
    const applications = [
      { name: 'rabbit', version: versionOf(facts) },
      ...(facts.hasDelayed ? [{ name: plugin }] : []),
    ];
    return { name, running: !facts.isDown, ...(!facts.isSilent && { applications }) };
  };
  const line = ({ name, facts }: (typeof all)[number]) =>
    `member ${name} ${facts.isDown ? 'down' : `${versionOf(facts)} ${facts.hasDelayed === true}`}`;
  const nodes = all.map(({ name, facts }) => {
    const overview = () => {
      if (!hasHttp || facts.isDown || facts.isSilent || facts.isBehindBalancer) throw noAnswer;
      return {
        node: name,
        rabbitmq_version: versionOf(facts),
        exchange_types: facts.hasDelayed ? [{ name: 'x-delayed-message' }] : [],
        listeners: [{ protocol: last.retained ? 'mqtt' : 'amqp' }],
      };
    };
    const flags = () =>
      names.map((one) => ({ name: one, stability: 'stable', state: enabled.includes(one) ? 'enabled' : 'disabled' }));
    const lists = [
      'policies',
      'operator-policies',
      'queues',
      'connections',
      'channels',
      'exchanges',
      'bindings',
      'parameters',
    ];
    const api = fakeApi({
      ...administrator,
      ...Object.fromEntries(lists.map((list) => [`GET ${list}`, []])),
      ...Object.fromEntries(names.map((one) => [`PUT feature-flags/${one}/enable`, () => void enabled.push(one)])),
      'GET overview': overview,
      'GET nodes': listsNodes ? () => all.map(row) : noAnswer,
      'GET feature-flags': hasHttp ? flags : noAnswer,
    });
    const tool = async (_: string, [, expression = '']: readonly string[]) => {
      if (!hasTool) throw new Unavailable('no way to the machine');
      const members = [...all.map(line), ...names.map((one) => `off ${one} ${stability}`), 'members_asked'].join('\n');
      const stdout = expression.includes('dets:') ? `${facts.retained ?? 0}` : `${members}\nversions_asked`;
      return { code: 0, stdout, stderr: '' };
    };
    return { name, api, tool };
  });
  const [first] = nodes as [(typeof nodes)[number]];
  const listed = async () => nodes;
  const cluster = { api: first.api, nodes: [first], answering: async () => first, members: listed, named: listed };
  return { cluster, enabled, members: nodes.map((node) => ({ name: node.name, node })) };
}
type Given = ReturnType<typeof clusterWith>;

const old = { version: '3.13.7' };
const uneven: readonly (readonly [Facts, string])[] = [
  [old, '3.13.7 on rabbit@mq3; 4.2.5 on rabbit@mq1, rabbit@mq2'],
  [{ ...old, isBehindBalancer: true }, '3.13.7 on rabbit@mq3'],
  [{ isDown: true }, 'not all members run: rabbit@mq3'],
  [{ isSilent: true }, 'the version of rabbit@mq3 could not be read'],
];
const againstKhepri = [...uneven, [{ hasDelayed: true }, `rabbit@mq3 runs ${plugin}`] as const];

describe('enable_feature_flag', () => {
  const enable = ({ cluster }: Given, feature_flag: string, flags = {}) =>
    instanceOf(enableFeatureFlag, {
      args: { feature_flag },
      flags,
      cluster,
      note: () => {},
      settings: { apiOnly: { value: false } },
    })
      .run()
      .then(
        () => undefined,
        (thrown: CliError) => thrown,
      );

  describe.each(['khepri_db', 'all'])('%s', (name) => {
    test.each(againstKhepri)('is refused with %j', async (facts, reason) => {
      const given = clusterWith(facts, { hasTool: false });
      expect(await enable(given, name)).toMatchObject({ exitCode: 69, message: expect.stringContaining(reason) });
      expect(given.enabled).toEqual([]);
    });

    test.each([old, { isDown: true }, { hasDelayed: true }])('does not reach the node tool with %j', async (facts) => {
      expect((await enable(clusterWith(facts, { hasHttp: false }), name))?.message).toMatch(/^khepri_db cannot be/);
    });

    test('reaches the node tool only if that has described the members', async () => {
      expect(await enable(clusterWith({}, { hasHttp: false }), name)).toBe(noAnswer);
      const error = await enable(clusterWith({}, { hasHttp: false, hasTool: false }), name);
      expect(error?.hint).toMatch(/HTTP: .*no way to the machine/s);
    });

    test.each([
      [{ isBehindBalancer: true }, false],
      [{ isSilent: true }, true],
    ])('works with %j, and the node tool: %s', async (facts, hasTool) => {
      const given = clusterWith(facts, { hasTool });
      expect([await enable(given, name), given.enabled.at(-1)]).toEqual([undefined, 'khepri_db']);
    });

    test('needs consent to the loss of retained messages', async () => {
      const given = clusterWith({ retained: 2 });
      expect((await enable(given, name))?.hint).toContain(`enable_feature_flag --allow-retained-loss ${name}`);
      expect(given.enabled).toEqual([]);
      expect(await enable(given, name, { 'allow-retained-loss': true })).toBeUndefined();
    });
  });

  test('guards an experimental flag without --opt-in, which an old node tool would enable', async () => {
    const given = clusterWith(old, { hasHttp: false, stability: 'experimental' });
    expect((await enable(given, 'khepri_db'))?.message).toMatch(/^khepri_db cannot be/);
  });

  test('guards the fallback if HTTP fails during the guard', async () => {
    expect((await enable(clusterWith(old, { listsNodes: false }), 'khepri_db'))?.message).toMatch(
      /^khepri_db cannot be/,
    );
    expect(await enable(clusterWith({}, { listsNodes: false }), 'khepri_db')).toBe(noAnswer);
  });

  test('leaves another flag to the broker, unless a member is down', async () => {
    expect(await enable(clusterWith(old), 'other')).toBeUndefined();
    expect(await enable(clusterWith({ isDown: true }), 'other')).toMatchObject({ exitCode: 69 });
  });
});

describe('a run', () => {
  async function run({ cluster, members }: Given, options: object, onQuestion = (_: string) => {}) {
    const warnings: string[] = [];
    const engine = {
      cluster,
      members,
      person: true,
      spec: { overrides: {} },
      plan: { options: { overrides: [], khepri: false, ...options } },
      signal: new AbortController().signal,
      clock: { now: () => 0, sleep: async () => {} },
      stopwatch: { waiting: (work: () => unknown) => work() },
      emit: ({ event, message = '' }: Record<string, string>) => event === 'warning' && warnings.push(message),
      confirm: async (question: string) => {
        onQuestion(question);
        return true;
      },
    };
    await enableFlags(engine as unknown as Engine, 60);
    return warnings.join('\n');
  }
  const demands = { featureFlags: 'enable', khepri: true };

  describe.each(['ask', 'leave'])('with --feature-flags %s', (featureFlags) => {
    test.each(uneven)('neither asks, enables nor advises with %j', async (facts, reason) => {
      const given = clusterWith(facts);
      const text = await run(given, { featureFlags }, (question) => expect.unreachable(question));
      expect([text, given.enabled]).toEqual([expect.stringContaining(reason), []]);
      expect(text).not.toContain('enable_feature_flag');
    });
  });

  test.each([
    ['These feature flags', []],
    ['khepri_db', ['other']],
  ])('judges the members again after the question "%s"', async (start, enabled) => {
    const last: Facts = {};
    const given = clusterWith(last);
    await run(
      given,
      { featureFlags: 'ask' },
      (question) => void (question.startsWith(start) && Object.assign(last, old)),
    );
    expect(given.enabled).toEqual(enabled);
  });

  test('judges a member that has joined since its start', async () => {
    const given = clusterWith(old);
    expect(await run({ ...given, members: given.members.slice(0, 2) }, demands)).toContain('3.13.7 on rabbit@mq3');
    expect(given.enabled).toEqual([]);
  });

  test('pauses for a missing member if the flags were demanded, unless that is accepted', async () => {
    const given = clusterWith({ isDown: true });
    await expect(run(given, demands)).rejects.toMatchObject({
      message: expect.stringContaining('not all members run'),
      accept: { override: 'unreached-node' },
    });
    expect(await run(given, { ...demands, overrides: ['unreached-node'] })).toContain('left disabled');
    expect(given.enabled).toEqual([]);
  });

  test('pauses a way, whose next steps need the flags', async () => {
    await expect(run(clusterWith(old), { ...demands, via: 'auto' })).rejects.toThrow('different versions');
  });
});

describe('advice', () => {
  async function reports({ cluster, members }: Given) {
    const nodes = members.slice(0, 2).map((one) => ({ ...one, overview: { rabbitmq_version: '4.2.5' }, view: [] }));
    const health = await checkFeatureFlags({ nodes, apiOnly: true } as unknown as Snapshot);
    return [health, await checkUpgrade(cluster.api, '4.3', [])].map((report) => JSON.stringify(report));
  }

  test('names khepri_db if all members allow it', async () => {
    for (const text of await reports(clusterWith({}))) expect(text).toContain('enable_feature_flag khepri_db');
  });

  test.each(againstKhepri)('does not with %j', async (facts) => {
    const text = (await reports(clusterWith(facts))).join();
    expect(text).not.toContain('enable_feature_flag khepri_db');
    expect(text.includes('enable_feature_flag other')).toBe(facts.hasDelayed === true);
  });
});

describe('a plan', () => {
  const flags = [{ name: 'khepri_db', state: 'disabled', stability: 'stable' }];
  const tools = { eval: { code: 0, stdout: '0' } };
  const running = (...versions: readonly string[]) =>
    survey(
      versions.map((version, index) => member(`rabbit@mq${index + 1}`, { version, tools })),
      { flags },
    );

  test.each([
    ['rabbit@mq2', ['4.2.5', '3.13.7', '3.13.7'], /^blocker: after this run, .*3\.13\.7 on rabbit@mq3.*Omit --khepri/s],
    ['rabbit@mq3', ['4.2.5', '4.2.5', '3.13.7'], /^warning: khepri_db is enabled after the last node/],
  ])('with --khepri --nodes %s on %j', async (name, versions, verdict) => {
    const options = upgradeTo('4.2.5', { khepri: true, nodes: [name] });
    expect(verdictLines(await khepri(running(...versions), options))).toEqual([expect.stringMatching(verdict)]);
  });

  test('to 4.3 does not advise khepri_db beside an older member', async () => {
    const [verdict] = verdictLines(await flagsCheck(running('4.2.5', '4.1.3'), upgradeTo('4.3.6')));
    expect(verdict).toMatch(/^blocker: .*Leave the flags off for now.*Upgrade all of them first$/);
  });
});
