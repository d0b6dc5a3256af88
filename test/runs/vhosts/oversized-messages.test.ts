import { expect, it } from 'vitest';
import type { Override } from '../../../src/cluster/stored-runs/run-options.ts';
import { planFromSurvey } from '../../../src/runs/migration/plan/migration-plan.ts';
import { referenceSpeed } from '../../../src/runs/migration/plan/speed.ts';
import type { MigrationSurvey } from '../../../src/runs/migration/plan/survey.ts';
import { oversizedFindings, sampleBacklogs } from '../../../src/runs/vhosts/oversized-messages.ts';
import { fakeApi } from '../../commands/fakes.ts';

const mib = 2 ** 20;
const [certain, possible] = [[['blocker', undefined]], [['blocker', 'oversized-messages']]];

it.each([
  ['4.4.0', [16], 1, 20, []],
  ['4.4.1', [16], 1, 20, certain],
  ['4.4.1', [16], 1000, 20, possible],
  ['4.4.1', [16], 1000, undefined, possible],
  ['4.4.1', [16], null, 20, possible],
  ['4.4.1', [16], 1000, 16, []],
  ['4.4.1', [16], 0, undefined, []],
  ['4.4.1', [128], 1000, 500, []],
  ['4.4.1', [128, 1], 1, 2, certain],
  ['4.4.1', [undefined, 1], 1, 2, certain],
  // The limit may have been raised already, so the operator needs a way on.
  ['4.4.1', [], 1, 20, possible],
  ['4.4.1', [128, undefined], 1, 20, possible],
])('%s with limits of %j MiB, and %s messages of together %s MiB: %j', (version, limits, messages, size, expected) => {
  const settings = limits.map((limit) => ({ maxMessageBytes: limit && limit * mib }));
  const found = oversizedFindings(version, settings, [{ name: 'orders', messages, bytes: size && size * mib }]);
  expect(found.map(({ level, override }) => [level, override])).toEqual(expected);
});

it.each<[Override[], string | undefined, string]>([
  [[], undefined, 'blocker'],
  [['message-loss'], undefined, 'blocker'],
  [['oversized-messages'], undefined, 'warning'],
  [[], 'shop2', 'warning'],
])('with the overrides %j and --into %s, a migration has a %s', (overrides, into, level) => {
  const queues = [{ name: 'orders', durable: true, messages: 1000, message_bytes: 20 * mib }];
  const lists = { policies: [], operatorPolicies: [], permissions: [], connections: [], channels: [], consumers: [] };
  const survey = {
    version: '4.4.1',
    user: 'ops',
    nodes: [],
    settings: [{ maxMessageBytes: 16 * mib }],
    disabledFlags: [],
    vhostNames: ['shop'],
    vhosts: [
      {
        name: 'shop',
        queues,
        backlogs: [{ name: 'orders', messages: 1000, bytes: 20 * mib }],
        limits: {},
        routes: new Map(),
        ...lists,
      },
    ],
  } as unknown as MigrationSurvey;
  const { verdicts } = planFromSurvey(survey, { vhost: 'shop', into }, referenceSpeed, overrides);
  expect(verdicts.filter(({ check }) => check === 'message-size')).toMatchObject([{ level }]);
});

it.each([
  ['a busy queue whose last sample was empty', [{ messages: 0, message_bytes: 0 }], false, 0, []],
  ['a new queue', [{}, {}, { messages: 5, message_bytes: 50 }], false, 2, []],
  ['a queue that has shrunk since its sample', [{ messages: 1000, message_bytes: 20 * mib }], false, 0, possible],
  ['a queue that gets no sample', [{}], false, 15, possible],
  ['a queue without statistics', [{}], true, 0, possible],
])('judges %s', async (_, samples, isOff, seconds, expected) => {
  let waited = 0;
  const api = fakeApi({
    'GET queues/shop': () => [{ name: 'orders', ...(samples[waited] ?? samples.at(-1)) }],
    'GET overview': { disable_stats: isOff },
  });
  const backlogs = await sampleBacklogs(api, 'shop', [{ name: 'orders', messages: 5 }], async () => void waited++);
  const found = oversizedFindings('4.4.2', [{ maxMessageBytes: 16 * mib }], backlogs);
  expect([waited, found.map(({ level, override }) => [level, override])]).toEqual([seconds, expected]);
});
