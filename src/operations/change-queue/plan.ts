import { parseJson } from '../../api/json.ts';
import type { Queue } from '../../api/queues.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed, DataError } from '../../errors.ts';
import type { changePlan } from '../../output/answers/operations.ts';
import { asReport, type Report } from '../../output/report.ts';
import { convertVhost, type EffectivePolicy, typeOfQueue } from '../../queues/quorum/convert.ts';
import { currentPolicy, withDefaults } from '../../queues/quorum/policies.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { policyDefinitionOf } from '../../queues/rules/policy.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { waysToCount } from '../../runs/migration/direct-counts.ts';
import type { MigrationRunPlan } from '../../runs/migration/options.ts';
import { keptQueues } from '../../runs/migration/plan/kept-queues.ts';
import { isTemporary, type Migration, parseMigration, readMigrations } from '../../runs/migration/plan/record.ts';
import { measureRoundTrip, referenceSpeed, totalOf } from '../../runs/migration/plan/speed.ts';
import { takeMigrationSurvey, type VhostSurvey } from '../../runs/migration/plan/survey.ts';
import { haveSameArguments, involvesQuorum, withType } from '../../runs/migration/plan/targets.ts';
import { outageSeconds, type PlannedQueue, planVhost, type VhostPlan } from '../../runs/migration/plan/vhost-plan.ts';
import { reachesAmqp } from '../../runs/migration/ready-counts.ts';
import { planOf } from '../../runs/migration/run-plan.ts';
import { unfinishedError } from '../../runs/migration/status.ts';
import { planOutline } from '../../runs/progress/plan-json.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { changeVerdicts, refusalOf } from './checks.ts';
import type { Change } from './options.ts';
import { changeLines } from './texts.ts';

/** Only reads. Throws DataError if no queue is selected, and CheckFailed if the virtual host has an open migration. */
export async function planChange(
  cluster: Cluster,
  { members }: RunNodes,
  options: RunOptions,
): Promise<PlanResult<MigrationRunPlan>> {
  const { change } = options;
  if (change === undefined) throw new CheckFailed('no change was given');
  const open = (await readMigrations(cluster)).find(({ vhost, into }) => [vhost, into].includes(change.vhost));
  if (open !== undefined) throw unfinishedError(open);
  const survey = await takeMigrationSurvey(cluster, change.vhost);
  const { version, vhosts } = survey;
  const [vhost] = vhosts;
  if (vhost === undefined) throw new CheckFailed(`virtual host ${change.vhost} was deleted while the plan was made`);
  const speed = { ...referenceSpeed, roundTripSeconds: await measureRoundTrip(cluster.api) };
  const nothing = planVhost(survey, { ...vhost, queues: [] }, {}, speed);
  const { queues, copies, refused } = changeQueues(vhost, change, version, nothing.deliveryLimit);
  const kept = keptQueues(vhost, queues, version);
  const [messages, bytes] = [totalOf(queues, 'messages'), totalOf(queues, 'bytes')];
  const moving = [...queues, ...kept];
  const hasAmqp = moving.some(involvesQuorum) && (await reachesAmqp(cluster));
  // The plan does not try SSH, which takes long to fail behind a firewall. Its checks go by the longer downtime.
  const predict = (hasTool: boolean) => {
    const ways = waysToCount(moving, { version, hasTool, hasAmqp, roundTripSeconds: speed.roundTripSeconds });
    return outageSeconds(vhost, moving, speed, { hasAmqp, isDirect: ways.length > 0 });
  };
  const seconds = predict(false);
  const plan: VhostPlan = { ...nothing, queues, kept, copies, messages, bytes, seconds, clients: [] };
  const migration: Migration = {
    way: 'in-place',
    command: 'change-queue',
    vhost: vhost.name,
    queues: moving.map((queue) => ({ ...queue, changes: [] })),
    copies,
    predictedSeconds: seconds,
    done: [],
  };
  return {
    plan: { ...planOf(cluster, members, options, migration), details: changeLines(plan, predict(true)) },
    verdicts: await changeVerdicts(cluster, survey, vhost, plan, refused, options.overrides),
  };
}

/** Returns the answer of `plan`. The stored plan has its work as JSON text. */
export function changeJson(plan: MigrationRunPlan, verdicts: readonly Verdict[]): Report<typeof changePlan> {
  const { vhost, predictedSeconds, queues } = parseMigration(plan.task);
  const changed = queues.filter(({ outcome }) => outcome !== 'stays');
  return asReport({
    ...planOutline(plan, verdicts),
    vhost,
    outage_seconds: predictedSeconds,
    queues: changed.map(({ name, types, messages, bytes, oldArguments, arguments: args, before, after }) => {
      return {
        name,
        old_type: types?.from,
        type: types?.to,
        messages,
        bytes,
        oldArguments,
        arguments: args,
        before,
        after,
      };
    }),
    kept: queues.filter(({ outcome }) => outcome === 'stays').map(({ name }) => name),
  });
}

/** Returns the targets of the selected queues that differ from what was asked, and the queues that cannot have one. Pure. */
function changeQueues(vhost: VhostSurvey, change: Change, version: string, deliveryLimit?: number) {
  const set = parseJson(change.set, true) as Settings;
  const differing = selectQueues(vhost, change).flatMap((queue) => {
    const types = { from: typeOfQueue(queue), to: change.queueType ?? typeOfQueue(queue) };
    const losesReplicas = types.from === 'quorum' && types.to === 'classic';
    const rest = Object.entries(queue.arguments ?? {}).filter(
      ([key]) => !change.unset.includes(key) && !(losesReplicas && quorumOnly.test(key)),
    );
    const args = { ...Object.fromEntries(rest), ...set };
    return types.from === types.to && haveSameArguments(queue.arguments, withType(args, types.to, version))
      ? []
      : [{ queue, types, args }];
  });
  const possible = differing.filter(({ queue, types }) => refusalOf(queue, types.to) === undefined);
  const converted = new Map(
    possible
      .filter(({ types }) => types.from === 'classic' && types.to === 'quorum')
      .map((one) => [one.queue.name, one.args]),
  );
  // A new quorum queue needs what a migration gives it: copies of its policies, and no arguments of classic queues.
  const conversion = convertVhost(
    {
      ...vhost,
      queues: vhost.queues.map((queue) => ({
        ...queue,
        arguments: converted.get(queue.name) ?? queue.arguments ?? {},
      })),
    },
    { version, selectsName: (name) => converted.has(name), convertsLeased: true, deliveryLimit },
  );
  const conversions = new Map(conversion.queues.map((queue) => [queue.name, queue]));
  const queues = possible.map(({ queue, types, args }): PlannedQueue => {
    const { name = '', messages = null, message_bytes: bytes } = queue;
    const [own, before] = [conversions.get(name), policyOf(vhost, queue, version)];
    return {
      name,
      types,
      outcome: own?.outcome ?? 'converted',
      mirrored: own?.mirrored ?? ('ha-mode' in before.definition && hasFeature(version, 'mirrored_queues')),
      oldArguments: queue.arguments ?? {},
      arguments: own?.arguments ?? withType(args, types.to, version),
      changes: own?.changes ?? [],
      before,
      after: own?.after ?? (types.from === types.to ? before : policyOf(vhost, { name, type: types.to }, version)),
      messages,
      bytes: typeof bytes === 'number' ? bytes : null,
      ...(queue.durable === false && { transient: true }),
    };
  });
  return {
    queues,
    copies: conversion.copies.filter((copy) => copy.queues.length > 0),
    refused: differing.flatMap(({ queue, types }) => {
      const reason = refusalOf(queue, types.to);
      return reason === undefined ? [] : [{ name: queue.name ?? '', reason }];
    }),
  };
}

/** The broker refuses these for a classic queue. */
const quorumOnly =
  /^x-(delivery-limit|dead-letter-strategy|quorum-.*|max-in-memory-.*|delayed-retry-.*|consumer-disconnected-timeout|member-placement-tag)$/;

function selectQueues({ name: vhost, queues }: VhostSurvey, { name, pattern }: Change): readonly Queue[] {
  const expression = new RegExp(pattern ?? '', 'u');
  const found = queues.filter((queue) =>
    name === undefined ? expression.test(queue.name ?? '') && !isTemporary(queue) : queue.name === name,
  );
  if (found.length > 0) return found;
  throw new DataError(`virtual host ${vhost} has no queue ${name ?? `that matches ${pattern}`}`, {
    hint: `To list the queues of all virtual hosts: ${commandToType('list_queues', ['name'], { 'all-vhosts': true })}`,
  });
}

function policyOf(vhost: VhostSurvey, queue: Queue, version: string): EffectivePolicy {
  const user = { name: queue.name ?? '', type: typeOfQueue(queue) };
  const nameIn = (policies: VhostSurvey['policies'], reported: Queue['policy']) =>
    currentPolicy(policies.map(withDefaults), { ...user, reported }, version).policy?.name;
  return {
    policy: nameIn(vhost.policies, queue.policy),
    operatorPolicy: nameIn(vhost.operatorPolicies, queue.operator_policy),
    definition: policyDefinitionOf(queue, vhost, version),
  };
}
