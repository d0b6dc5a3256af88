import { expect, it } from 'vitest';
import type { Verdict } from '../../../src/checks/preflight/verdict.ts';
import { condense } from '../../../src/operations/upgrade-via/condense.ts';
import { planLines, type WayFacts } from '../../../src/operations/upgrade-via/plan-lines.ts';
import { whatRemains } from '../../../src/operations/upgrade-via/remains.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import type { WayStep } from '../../../src/runs/records/way.ts';
import { api, upgradeTo, verdictLines } from '../../checks/preflight/surveys.ts';

const options = upgradeTo('4.2.5', { kind: 'upgrade-via', via: [], migrateQueues: true });
const step = { from: '3.13.7', details: [] };
const hop: WayStep = {
  ...step,
  state: 'hop',
  to: '4.2.5',
  target: '4.2.5-1',
  erlang: '27.3',
  requiredFlags: [],
  khepri: false,
};
const policy = (vhost: string, name: string) => ({ kind: 'policies', vhost, name }) as const;
const steps: readonly WayStep[] = [
  { ...step, state: 'relaxed-check', files: ['/etc/rabbitmq/conf.d/90-relaxed.conf'] },
  {
    ...step,
    state: 'migrate',
    conversion: {},
    vhost: 'a',
    queues: 2,
    outageSeconds: 3,
    policies: [policy('a', 'ha-quorum')],
  },
  { ...step, state: 'migrate', conversion: {}, vhost: 'b', queues: 9, outageSeconds: 600 },
  { ...step, state: 'policies', policies: ['a', 'b'].map((vhost) => ({ ...policy(vhost, 'ha'), replacements: [] })) },
  hop,
];
const changes = [
  { name: 'erlang-base', from: '1', to: '2' },
  { name: 'libc6', from: '1', to: '2' },
  { name: 'libnew', from: undefined, to: '2' },
  { name: 'erlang-old', from: '1', to: undefined },
];
const textOf = (more: Partial<WayFacts> = {}) =>
  planLines({
    options,
    steps,
    verdicts: [],
    members: 3,
    erlang: '26.2',
    changes: [changes],
    laterTypes: { classic: ['a'], quorum: ['b'] },
    speed: undefined,
    ...more,
  }).join('\n');
const members = ['rabbit@mq1', 'rabbit@mq2'];
const plan: Plan = { cluster: 'prod', options, nodes: [], members, way: { steps, overrides: [] } };

it.each([
  'RabbitMQ 3.13.7 → 4.2.5; Erlang 26.2 → 27.3',
  'step 5 also upgrades libc6; removes erlang-old; installs libnew',
  'about 14 min',
  'cannot connect to b for about 10 min 00 s, a for about 3.0 s (estimated',
  'Step 2 is the first that cannot be undone',
  'In a, queues that are declared afterwards without a type have no replicas. To make them quorum queues: --default-queue-type quorum',
  'To choose another: --delivery-limit N',
  '2-3. convert the mirrored queues: 2 in a, 9 in b',
  'deletes ha (in a, b)',
])('the plan says: %s', (text) => {
  expect(textOf()).toContain(text);
});

it('unknown packages, and a first step that is a hop, have their own words', () => {
  expect(textOf({ steps: [hop], changes: [undefined] })).toMatch(
    /step 1 are unknown.*In step 1, a node can return to 3.13.7 only until 4.2.5 has booted/s,
  );
});

it('the command for the details has the options of the upgrade', () => {
  const conversion = { vhostQueueTypes: ['b=quorum'], deadLetterStrategy: 'at-least-once' };
  const command = textOf({ options: { ...options, conversion, keepClassic: 'x', measure: true } })
    .split('\n')
    .at(-1);
  for (const option of [
    '--default-queue-type b=quorum',
    '--dead-letter-strategy at-least-once',
    '--keep-classic x',
    '--measure',
    '--details',
  ])
    expect(command).toContain(option);
});

it('the warnings of a topic share one mark, and keep their words and nodes', () => {
  const config = (node: string, problem: string): Verdict => ({ check: 'config', level: 'warning', node, problem });
  const verdicts: readonly Verdict[] = [
    { check: 'path', level: 'warning', hop: '4.2.5', problem: 'a limit' },
    ...members.map((node) => config(node, 'everywhere')),
    config('rabbit@mq2', 'only here'),
    { check: 'path', level: 'blocker', problem: 'unsupported' },
  ];
  expect(verdictLines(condense(verdicts, plan))).toEqual([
    'warning: RabbitMQ behaves differently after the upgrade:\n- for 4.2.5, a limit\n- everywhere\n- rabbit@mq2: only here',
    'blocker: unsupported',
  ]);
  expect(condense(verdicts, { ...plan, options: { ...options, details: true } })).toEqual(verdicts);
});

it('what remains follows the default queue types that the cluster has', async () => {
  const vhosts = [{ name: 'a' }, { name: 'b', default_queue_type: 'quorum' }];
  const cluster = api({ vhosts }, '4.2.5');
  expect(await whatRemains(cluster, plan)).toMatch(
    /90-relaxed.conf.*deleted ha \(in a, b\); added ha-quorum \(in a\).*quorum in your definitions of b.*no replicas in a\./s,
  );
  expect(await whatRemains(cluster, { ...plan, way: { steps: [hop], overrides: [] } })).toBeUndefined();
});
