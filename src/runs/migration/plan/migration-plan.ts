import { mapSideBySide } from '../../../async/side-by-side.ts';
import { withSettingsFile } from '../../../checks/preflight/advised-settings.ts';
import { type PrefetchWays, withPrefetchWays } from '../../../checks/preflight/global-prefetch.ts';
import { toVerdicts, type Verdict } from '../../../checks/preflight/verdict.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { Override } from '../../../cluster/stored-runs/run-options.ts';
import { federatedEntrances, refusedRetries } from '../../../queues/rules/entrance.ts';
import { splitQueueTypes } from '../../../run-options/conversion.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { commandToType, optionToAdd } from '../../../text/advice.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { amqp10Blockers } from '../../steps/moved-messages.ts';
import { autoDeleteFindings } from '../../vhosts/auto-delete-queues.ts';
import { allowedBy, inVhost } from '../../vhosts/findings.ts';
import { readRings, ringVerdicts } from '../../vhosts/hash-rings.ts';
import { type ChoiceFlags, deadLetterVerdicts, expiringVerdicts, unknownVhosts, withChoices } from './choices.ts';
import { loggedPrefetchVerdicts, nextBootVerdicts } from './client-checks.ts';
import { canMeasure, clusterVerdicts, missingPlugin } from './cluster-checks.ts';
import { laterQueueFindings } from './later-queue-checks.ts';
import { endpointFindings } from './nservicebus.ts';
import { measureRoundTrip, measureSpeed, referenceSpeed, type Speed } from './speed.ts';
import {
  type MigrationSurvey,
  type PlannedSettings,
  takeMigrationSurvey,
  type VhostSurvey,
  withMachineFacts,
  withPlannedSettings,
} from './survey.ts';
import { vhostVerdicts } from './vhost-checks.ts';
import { convertedQueues, migrationCommandLine, planVhost, type VhostPlan } from './vhost-plan.ts';
import { exchangeShovelWarning } from './window-checks.ts';

export interface MigrationPlan {
  readonly survey: MigrationSurvey;
  readonly selection: Selection;
  readonly speed: Speed;
  /** The virtual host of --vhost, or else all that have selected queues. */
  readonly vhosts: readonly VhostPlan[];
  /** The preflight of a run. A blocker stops it. */
  readonly verdicts: readonly Verdict[];
}

export interface PlanOptions {
  /** Measures the speed first, unless the cluster is not fit for it. Otherwise planning only reads. */
  readonly measure?: { readonly signal: AbortSignal } | undefined;
  /** What an upgrade has measured for all its migrations. */
  readonly speed?: Speed | undefined;
  /** Turns the blockers with these overrides into warnings. */
  readonly overrides?: readonly Override[];
  /** Set if the migration is a later step of an upgrade, whose plan gathers the advised settings. */
  readonly ahead?: PlannedSettings | undefined;
  /** An upgrade has started this migration, and has chosen its queues. */
  readonly isPart?: boolean;
}

/** Surveys the cluster and plans a migration: the report of `plan`, and the preflight of `run`. Throws API errors. */
export async function planMigration(
  cluster: Cluster,
  selection: Selection,
  { measure, speed: known, overrides, ahead, isPart }: PlanOptions = {},
): Promise<MigrationPlan> {
  const today = await withMachineFacts(cluster, await takeMigrationSurvey(cluster, selection.vhost));
  const survey = withPlannedSettings(today, ahead);
  const speed =
    measure && canMeasure(survey)
      ? await measureSpeed(cluster.api, measure.signal)
      : (known ?? { ...referenceSpeed, roundTripSeconds: await measureRoundTrip(cluster.api) });
  const planned = planFromSurvey(survey, selection, speed, overrides);
  const moving = planned.vhosts.filter((vhost) => convertedQueues(vhost).length > 0).map(({ name }) => name);
  const protocols =
    moving.length === 0 ? [] : await amqp10Blockers(cluster, moving, planned.vhosts.flatMap(convertedQueues));
  const keys: Verdict[] = [];
  for (const { name, routes } of survey.vhosts.filter(({ name }) => moving.includes(name))) {
    const queues = planned.vhosts.filter((vhost) => vhost.name === name).flatMap(convertedQueues);
    const rings = await readRings(cluster, routes, { vhost: name, into: selection.into, queues });
    keys.push(...ringVerdicts(name, rings, overrides));
  }
  const closing = selection.into === undefined ? survey.vhosts.filter(({ name }) => moving.includes(name)) : [];
  const deleted = await mapSideBySide(closing, (vhost) => autoDeleteVerdicts(cluster, vhost));
  const losses = [...deleted.flat(), ...toVerdicts('protocols', protocols, '')].map(allowedBy(overrides ?? []));
  const verdicts = [...planned.verdicts, ...keys, ...losses];
  const ways: PrefetchWays = {
    cannotDeny: !hasFeature(survey.version, 'deprecated_features'),
    kept: selection['keep-classic'],
    keep: (pattern) =>
      isPart
        ? `Repeat the upgrade's command with ${optionToAdd('--keep-classic', pattern)} after: ${commandToType('rolling-upgrade', ['abort'])}`
        : migrationCommandLine({ ...selection, 'keep-classic': pattern }),
  };
  const choosing = (more: ChoiceFlags) => migrationCommandLine({ ...selection, ...more });
  const chosen = splitQueueTypes(selection['default-queue-type']);
  const plan = {
    ...planned,
    verdicts:
      ahead === undefined
        ? withSettingsFile(withPrefetchWays(isPart ? verdicts : withChoices(verdicts, chosen, choosing), ways))
        : verdicts,
  };
  if (measure === undefined || speed.source === 'measured') return plan;
  const problem =
    'the speed was not measured: that needs healthy nodes with the shovel plugin, quorum queues, and free disk and memory';
  const advice = missingPlugin(survey, 'rabbitmq_shovel')[0]?.advice;
  return { ...plan, verdicts: [...plan.verdicts, { check: 'speed', level: 'warning', problem, advice }] };
}

/** Blocks if the lock-out of a virtual host would delete the backlog of an auto-delete queue. Throws API errors. */
export async function autoDeleteVerdicts({ api }: Cluster, { name, queues }: VhostSurvey): Promise<readonly Verdict[]> {
  const isExposed = queues.some(({ auto_delete, exclusive, messages }) => auto_delete && !exclusive && messages !== 0);
  return isExposed ? toVerdicts('queues', await autoDeleteFindings(api, name), '') : [];
}

/** The pure part of `planMigration`. */
export function planFromSurvey(
  survey: MigrationSurvey,
  selection: Selection,
  speed: Speed,
  overrides: readonly Override[] = [],
): MigrationPlan {
  const planned = survey.vhosts
    .map((vhost) => ({ vhost, plan: planVhost(survey, vhost, selection, speed) }))
    .filter(({ plan }) => selection.vhost !== undefined || plan.queues.length > 0);
  const withWork = planned.filter(({ plan }) => plan.queues.some(({ outcome }) => outcome !== 'stays'));
  const plans = withWork.map(({ plan }) => plan);
  const found = [
    ...(plans.length === 0 ? [] : [...loggedPrefetchVerdicts(survey), ...clusterVerdicts(survey, plans, selection)]),
    ...withWork.flatMap(({ vhost, plan }) => vhostVerdicts(survey, vhost, plan)),
    ...withWork.flatMap(({ vhost, plan }) =>
      toVerdicts(
        'clients',
        [...laterQueueFindings(survey, vhost, plan, selection), ...endpointFindings(vhost, plan)],
        '',
      ).map((one) => inVhost(vhost.name, one)),
    ),
    ...withWork.flatMap(({ vhost, plan }) => (plan.into === undefined ? exchangeShovelWarning(vhost) : [])),
    ...(plans.length === 0 ? [] : nextBootVerdicts(survey, plans)),
    ...withWork.flatMap(({ vhost, plan }) => retryWarnings(vhost, plan)),
    ...planned.flatMap(({ vhost, plan }) => expiringVerdicts(survey, vhost, plan)),
    ...withWork.flatMap(({ vhost, plan }) => deadLetterVerdicts(survey, vhost, plan, selection)),
    ...unknownPolicy(survey, selection),
    ...unknownVhosts(splitQueueTypes(selection['default-queue-type']), survey.vhostNames),
  ];
  const failed = new Set(found.filter(({ level }) => level !== 'ok').map(({ check }) => check));
  const verdicts = [...found.filter(affectsClients), ...found.filter((verdict) => !affectsClients(verdict))]
    .filter(({ check, level }) => level !== 'ok' || !failed.has(check))
    .map(allowedBy(overrides));
  return { survey, selection, speed, vhosts: planned.map(({ plan }) => plan), verdicts };
}

/** These verdicts of a migration stand first, because they foretell an outage. */
export const affectsClients = ({ check, level }: Verdict): boolean => check === 'clients' && level !== 'ok';

export function retryWarnings({ name, permissions, policies }: VhostSurvey, plan: VhostPlan): readonly Verdict[] {
  const queues = convertedQueues(plan).map((queue) => queue.name);
  const warnings = [...refusedRetries(permissions, name, queues), ...federatedEntrances(policies, queues)];
  return toVerdicts('retries', warnings, '');
}

/** A misspelt name must not look like a finished migration. */
function unknownPolicy({ vhosts }: MigrationSurvey, { policy }: Selection): readonly Verdict[] {
  const all = vhosts.flatMap(({ policies, operatorPolicies }) => [...policies, ...operatorPolicies]);
  if (policy === undefined || all.some(({ name }) => name === policy)) return [];
  const problem = `policy ${policy} does not exist`;
  return [{ check: 'selection', level: 'blocker', problem, advice: 'correct --policy', separator: ': ' }];
}
