// Plans the steps that end the mirroring before the hop to 4.x.

import { printJson } from '../../api/json.ts';
import { asRecord } from '../../api/shapes.ts';
import { defaultQueueTypeOf, listVhosts } from '../../api/vhosts.ts';
import type { ObjectFilter } from '../../checks/features/features.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { type Verdict, withAdvice } from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import {
  findMirroringPolicies,
  lackWarnings,
  type MirroringPolicy,
  policyName,
} from '../../definitions/mirroring-policies.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { queueTypeFor } from '../../run-options/conversion.ts';
import type { MigrationRunOptions, MigrationRunPlan } from '../../runs/migration/options.ts';
import { unknownVhosts, withChoices } from '../../runs/migration/plan/choices.ts';
import { parseMigration, readMigrations } from '../../runs/migration/plan/record.ts';
import { replacedQueues } from '../../runs/migration/plan/targets.ts';
import { planRun } from '../../runs/migration/run-plan.ts';
import type { MigrationStep, PoliciesStep, WayStep } from '../../runs/records/way.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { migrationOptions, withVersion } from './part-options.ts';
import { planRelaxedCheck } from './relaxed-check.ts';

export interface MirroringPlan {
  readonly steps: readonly WayStep[];
  readonly verdicts: readonly Verdict[];
  /** The objects that these steps replace, or that the verdicts report. */
  readonly covers: ObjectFilter;
  /** The default queue types that these steps set, by virtual host. */
  readonly queueTypes?: ReadonlyMap<string, string>;
}

/** `from` is the last version with mirrored queues on the way; undefined if the way does not cross to 4.x. */
export async function planMirroredQueues(
  cluster: Cluster,
  runNodes: RunNodes,
  options: RunOptions,
  from: string | undefined,
  { ahead, speed }: Pick<MigrationRunOptions, 'ahead' | 'speed'>,
): Promise<MirroringPlan> {
  const { conversion = {} } = options;
  const policies =
    from === undefined
      ? []
      : await findMirroringPolicies(cluster.api, from, undefined, options.keepClassic, conversion);
  const queues = new Set(
    policies.flatMap(({ vhost, convertible }) => convertible.map((name) => objectKey({ vhost, name }))),
  );
  const covers: ObjectFilter = (kind, { vhost, name, definition }) =>
    kind === 'queues' ? queues.has(objectKey({ vhost, name })) : 'ha-mode' in asRecord(definition);
  const withoutSteps = (...verdicts: readonly Verdict[]) => ({ steps: [], verdicts, covers });
  if (from === undefined) {
    const problem = '--migrate-queues has no effect: this upgrade path has no hop from 3.x to 4.x';
    return options.migrateQueues ? withoutSteps({ check, level: 'warning', problem }) : withoutSteps();
  }
  if (policies.length === 0) return withoutSteps({ check, level: 'ok', problem: 'no policy has ha-mode' });
  if (!options.migrateQueues) return withoutSteps(mirroringBlocker(policies));
  const open = await readMigrations(cluster);
  if (open.length > 0) {
    const problem = `the migration of ${joinNames(open.map(({ vhost }) => vhost))} is unfinished`;
    const advice = `End it first: ${commandToType('migrate-queues status')}`;
    return withoutSteps({ check, level: 'blocker', problem, advice, separator: '. ' });
  }
  const vhosts = new Set(policies.filter(({ convertible }) => convertible.length > 0).map(({ vhost }) => vhost));
  const relax = vhosts.size === 0 ? undefined : await planRelaxedCheck(cluster, runNodes.members, options, from);
  // A virtual host with nothing to convert may have queues that another option would convert.
  const surveyed = policies.filter(
    ({ vhost, lacking }) => vhosts.has(vhost) || lacking.some(({ key }) => key === 'x-expires'),
  );
  const planned = [];
  for (const vhost of new Set(surveyed.map(({ vhost }) => vhost))) {
    const { vhostQueueTypes: _, ...shared } = conversion;
    const chosen = queueTypeFor(conversion, vhost);
    const choices = { ...shared, ...(chosen && { defaultQueueType: chosen }) };
    const own = {
      ...migrationOptions(options, { vhost, conversion: choices }),
      ahead: { ...ahead, ...(relax && relaxed) },
      speed,
    };
    const migration = await planVhost(withVersion(cluster, from), runNodes, own, from, options.details);
    // A node that does not show its settings later must not turn the confirmed type into quorum.
    const confirmed = migration.laterType === 'classic' && !chosen ? staysClassic : {};
    const promise = migration.laterType === 'quorum' && chosen === 'quorum' && ({ setsQuorum: true } as const);
    planned.push({ ...migration, step: { ...migration.step, ...promise, conversion: { ...choices, ...confirmed } } });
  }
  const migrations = planned.filter(({ step }) => vhosts.has(step.vhost));
  const found = planned.flatMap(({ verdicts }) => verdicts);
  const offered = found.flatMap(({ rule, objects = [] }) => (rule === 'consumed-expiring' ? objects : []));
  const isOffered = new Set(offered.map(objectKey));
  const lacks = policies.map((one) => ({
    ...one,
    lacking: one.lacking.filter(({ name }) => !isOffered.has(objectKey({ vhost: one.vhost, name }))),
  }));
  const known = conversion.vhostQueueTypes ? (await listVhosts(cluster.api)).map(({ name = '' }) => name) : [];
  const plugin: WayStep = { state: 'shovel-plugin', from, details: [] };
  const lacksPlugin = migrations.some((one) => one.lacksPlugin);
  return {
    steps: [
      ...(lacksPlugin ? [plugin] : []),
      ...(relax ? [relax] : []),
      ...migrations.map(({ step }) => step),
      policiesStep(policies, from),
    ],
    verdicts: [
      ...unknownVhosts(conversion, known),
      ...withChoices(found, conversion, (flags) => upgradeCommand(options, { ...flags })),
      ...policies.flatMap(routingBlocker),
      ...lacks.flatMap(withoutReplica),
    ],
    covers,
    queueTypes: new Map(migrations.flatMap(({ step, defaultQueueType: type }) => (type ? [[step.vhost, type]] : []))),
  };
}

const check = 'mirroring';

const relaxed = { relaxedCheck: true };
const staysClassic = { defaultQueueType: 'classic' } as const;

/** The check `unreplicated` names these queues too. For one that expires, the reason is only a minor note. */
const withoutReplica = (policy: MirroringPolicy): readonly Verdict[] =>
  [false, true].flatMap((minor) => {
    const lacking = policy.lacking.filter(({ key }) => (key === 'x-expires') === minor);
    return lackWarnings({ ...policy, lacking }, joinQueues).map(
      (problem): Verdict => ({ check, level: 'warning', problem, ...(minor && { minor }) }),
    );
  });

function mirroringBlocker(policies: readonly MirroringPolicy[]): Verdict {
  const queues = new Set(
    policies.flatMap(({ vhost, convertible }) => convertible.map((name) => queueName(vhost, name))),
  );
  const problem = [
    `RabbitMQ 4 has no mirrored queues, and refuses ha-mode: ${joinNames(policies.map(policyName))}`,
    ...(queues.size > 0 ? [`Mirrored queues: ${joinNames([...queues])}`] : []),
  ].join('\n');
  const advice = `Add --migrate-queues to convert them during the upgrade, or do it yourself first: ${commandToType('migrate-queues plan')}`;
  return { check, level: 'blocker', override: 'deprecated-features', problem, advice };
}

async function planVhost(
  cluster: Cluster,
  runNodes: RunNodes,
  options: MigrationRunOptions,
  from: string,
  isFull = false,
) {
  const { plan, verdicts } = await planRun(cluster, runNodes, options);
  const migration = parseMigration(plan.task);
  const { vhost, predictedSeconds, defaultQueueType } = migration;
  const present = (await listVhosts(cluster.api)).find(({ name }) => name === vhost);
  const laterType = defaultQueueType ?? (present && defaultQueueTypeOf(present));
  const queues = replacedQueues(migration);
  const details = [
    `${counted(queues.length, 'queue')}; clients cannot connect for about ${duration(predictedSeconds ?? 0)}.`,
    ...(laterType === 'classic' || defaultQueueType === 'quorum' ? [laterQueuesText(laterType)] : []),
    ...((isFull && plan.details) || []),
  ];
  const step: Omit<MigrationStep, 'conversion'> = {
    state: 'migrate',
    from,
    vhost,
    queues: queues.length,
    outageSeconds: predictedSeconds,
    policies: migration.copies.map(({ kind, name }) => ({ kind, vhost, name })),
    details,
  };
  const ownRun = `An upgrade has no --pattern, --drop or --into. To use them, run a separate migration before the upgrade: ${commandToType('migrate-queues plan', [], { vhost })}`;
  const withOwnRun = (verdict: Verdict) => (verdict.rule === 'selection' ? withAdvice(verdict, ownRun) : verdict);
  // Earlier steps enable the plugin and the feature flags. The boot definitions are checked once for the whole way.
  const own = verdicts.filter(({ check }) => !['plugins', 'flags', 'boot-definitions'].includes(check));
  const lacksPlugin = !verdicts.some(({ check, level }) => check === 'plugins' && level === 'ok');
  return { step, defaultQueueType, laterType, lacksPlugin, verdicts: own.map(withOwnRun) };
}

const laterQueuesText = (type: string | undefined): string =>
  type === 'quorum'
    ? 'The default queue type becomes quorum.'
    : 'Queues that are declared afterwards without a type are classic, and have no replicas (see --default-queue-type).';

function policiesStep(policies: readonly MirroringPolicy[], from: string): PoliciesStep {
  const deleted = policies.filter(({ replacements }) => replacements.length === 0);
  const details = [
    ...(deleted.length > 0 ? [`Deletes: ${deleted.map(policyName).join(', ')}`] : []),
    ...policies
      .filter((one) => !deleted.includes(one))
      .flatMap((one) => [
        `The ${policyName(one)} is replaced with:`,
        ...one.replacements.map(
          (policy) => `  ${policy.name}, for ${policy['apply-to']}: ${printJson(policy.definition)}`,
        ),
      ]),
  ];
  const names = policies.map(({ kind, vhost, policy, replacements }) => ({
    kind,
    vhost,
    name: policy.name,
    replacements: replacements.map(({ name = '' }) => name),
  }));
  return { state: 'policies', from, policies: names, details };
}

/** The operator has confirmed an outage. One that is twice as long, and a minute longer, needs a new confirmation. */
export function longerOutage(
  { vhost, outageSeconds: confirmed = 0 }: MigrationStep,
  plan: MigrationRunPlan,
): readonly Verdict[] {
  const { predictedSeconds: now = 0 } = parseMigration(plan.task);
  if (now <= Math.max(2 * confirmed, confirmed + 60)) return [];
  const problem = `the backlog has grown: the downtime would last about ${duration(now)}, and the plan said ${duration(confirmed)}`;
  const advice = `Let the backlog shrink, or confirm this migration by itself: ${commandToType('migrate-queues run', [], { vhost })}`;
  return [{ check, level: 'blocker', problem, advice }];
}

/** Only the operator can tell whether the exchanges may get another policy. */
export function routingBlocker(policy: MirroringPolicy): readonly Verdict[] {
  if (policy.hidden.length === 0) return [];
  const problem = `without the ${policyName(policy)}, a policy of lower priority would apply to these exchanges, and may change their routing: ${joinNames(policy.hidden)}`;
  const advice =
    'Decide which policy these exchanges should have, then limit the mirroring policy with --apply-to queues';
  return [{ check, level: 'blocker', problem, advice }];
}
