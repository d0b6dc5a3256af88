import { expect, it } from 'vitest';
import type { Verdict } from '../../../src/checks/preflight/verdict.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { planJson } from '../../../src/runs/progress/plan-json.ts';
import { planText } from '../../../src/runs/progress/plan-text.ts';
import type { NodePlan, Plan } from '../../../src/runs/records/plan.ts';
import { specs } from '../../operations/specs.ts';

const options: RunOptions = {
  ...{ kind: 'upgrade', target: '4.0.9', soak: 0, parallelStage: 5, timeouts: {}, packages: 'auto', hold: false },
  ...{ coldBackup: false, overrides: [], featureFlags: 'ask', khepri: false },
};

const changes = [{ name: 'rabbitmq-server', from: '4.0.5-5', to: '4.0.9-1' }];

const node = (name: string, more: Partial<NodePlan> = {}): NodePlan => ({
  ...{ name, standing: 'to-do', from: '4.0.5', installed: '4.0.5-5', candidate: '4.0.9-1', changes, leaders: 3 },
  ...{ packages: [], held: false },
  ...more,
});

const plan: Plan = {
  cluster: 'prod',
  options,
  nodes: [
    node('rabbit@mq2', { standing: 'done', from: '4.0.9', installed: '4.0.9-1' }),
    node('rabbit@mq1', { leaders: 0 }),
    node('rabbit@mq3', { leaders: 12, held: true }),
  ],
  members: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'],
  baseline: { queues: [], leaderless: [], messages: 0, leaders: {}, connections: 0, members: [], versions: {} },
};

const fine: readonly Verdict[] = [
  { check: 'path', level: 'ok', problem: '4.0.5 → 4.0.9' },
  { check: 'alarms', level: 'ok', problem: 'none' },
];

it('shows the node order, a one-sentence summary and the final steps', () => {
  expect(planText(specs[plan.options.kind], plan, fine)).toBe(`rolling-upgrade of prod to 4.0.9: 3 nodes, one at a time

Versions:  RabbitMQ 4.0.5 → 4.0.9; Erlang unknown
Time:      about 2 min, or 6 min on busy machines, plus the time to copy and synchronise large queues
Downtime:  2 node stops, one at a time; each disconnects that node's clients
Rollback:  A node can return to its old packages only until the new version has booted on it.
           Take a backup first: rabbitctl backup DIRECTORY
Questions: The run asks before it starts, and before it enables the target's feature flags. --yes answers both.
Decisions: Feature flags cannot be disabled again. To leave them off: --feature-flags leave
           The run does not wait for you between nodes. To check the first node yourself: --canary 1

  1.  rabbit@mq2  4.0.9  4.0.9-1            already done
  2.  rabbit@mq1  4.0.5  4.0.5-5 → 4.0.9-1  0 leaders
  3.  rabbit@mq3  4.0.5  4.0.5-5 → 4.0.9-1  12 leaders, package held

Packages: rabbitmq-server 4.0.5-5 → 4.0.9-1

Each node in turn: checked, drained, stopped, upgraded, started, monitored until its replicas have
caught up. Finally, disabled feature flags are listed, and enabled if you confirm; leaders are
rebalanced; the cluster is compared with its current state.

2 checks passed: path, alarms
`);
});

it('lists blockers first, with their overrides, and merges identical ones', () => {
  const verdicts: readonly Verdict[] = [
    ...fine,
    { check: 'disk', level: 'warning', node: 'rabbit@mq1', problem: 'little room' },
    { check: 'disk', level: 'warning', node: 'rabbit@mq2', problem: 'little room' },
    {
      check: 'path',
      level: 'blocker',
      override: 'unsupported-path',
      problem: '4.0 → 4.3 is not supported',
      advice: 'Go 4.0 → 4.2 → 4.3.',
    },
    {
      check: 'quorum',
      level: 'blocker',
      override: 'unavailable-queues',
      lasting: 'structural',
      problem: 'q1 has 2 replicas',
    },
    { check: 'reach', level: 'blocker', node: 'rabbit@mq3', problem: 'not reached' },
  ];
  const text = planText(specs[plan.options.kind], plan, verdicts);
  expect(text.slice(text.indexOf('2 checks'))).toBe(`2 checks passed: path, alarms

1 warning
  ! disk rabbit@mq1, rabbit@mq2: little room

3 blockers: nothing is changed while a blocker remains
  ✗ path: 4.0 → 4.3 is not supported
      Go 4.0 → 4.2 → 4.3.
      --allow-unsupported-path: continue even if RabbitMQ does not support this upgrade path
  ✗ quorum: q1 has 2 replicas
      Waiting does not help: the cause is the layout of the cluster.
      --allow-unavailable-queues: continue even if queues with too few replicas will be temporarily unavailable
  ✗ reach rabbit@mq3: not reached
`);
});

it.each([
  [4, 'there is a newer patch'],
  [5, '1 minor note, which -o json shows: path\n\n5 warnings'],
])('beside %i warnings, a minor one reads: %s', (count, expected) => {
  const warnings = Array.from({ length: count }, (_, at) => ({ check: 'disk', level: 'warning', problem: `${at}` }));
  const minor = { check: 'path', level: 'warning', problem: 'there is a newer patch', minor: true };
  expect(planText(specs[plan.options.kind], plan, [...warnings, minor] as Verdict[])).toContain(expected);
});

it('a restart does not mention packages', () => {
  const { target: _, ...rest } = options;
  const some = { ...plan, options: { ...rest, kind: 'restart' as const, canary: 1, soak: 60 } };
  const nodes = [{ ...node('rabbit@mq1'), changes: [] }].map(({ candidate: _, ...rest }) => rest);
  expect(
    planText(specs[some.options.kind], { ...some, nodes }, []),
  ).toBe(`rolling-restart of prod: 1 node, one at a time; 2 other members not affected

  1.  rabbit@mq1  4.0.5  3 leaders

Each node in turn: checked, drained, stopped, started, monitored until its replicas have caught up,
watched for 60 s. After 1 node the run pauses for confirmation. Finally, leaders are rebalanced; the
cluster is compared with its current state. A restart resets limits from
set_vm_memory_high_watermark and set_disk_free_limit.
`);
});

it('nodes with other packages are named', () => {
  const erlang = { name: 'erlang-base', from: '1:26', to: '1:27' };
  const nodes = [node('rabbit@mq1'), node('rabbit@mq2', { changes: [...changes, erlang] })];
  expect(planText(specs.upgrade, { ...plan, nodes }, [])).toContain(
    'rabbit@mq1: rabbitmq-server 4.0.5-5 → 4.0.9-1\nrabbit@mq2: rabbitmq-server 4.0.5-5 → 4.0.9-1, Erlang 1:26 → 1:27\n',
  );
});

it('prints the plan as JSON', () => {
  const json = planJson(plan, [...fine, { check: 'reach', level: 'blocker', problem: 'not reached' }]);
  expect(json).toMatchObject({ version: 1, blocked: true, cluster: 'prod', options, members: plan.members });
  expect(json).not.toHaveProperty('baseline');
  expect(planJson(plan, fine)).toMatchObject({
    blocked: false,
    verdicts: fine.map(({ problem, ...verdict }) => ({ ...verdict, message: problem })),
    nodes: plan.nodes,
  });
});
