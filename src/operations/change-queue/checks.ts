import type { Queue } from '../../api/queues.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import { reasonToStay, typeOfQueue } from '../../queues/quorum/convert.ts';
import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { clusterVerdicts } from '../../runs/migration/plan/cluster-checks.ts';
import { backlogLifetime } from '../../runs/migration/plan/expiring-backlog.ts';
import { autoDeleteVerdicts, retryWarnings } from '../../runs/migration/plan/migration-plan.ts';
import type { MigrationSurvey, VhostSurvey } from '../../runs/migration/plan/survey.ts';
import { returnsLate, typesOf } from '../../runs/migration/plan/targets.ts';
import { vhostVerdicts } from '../../runs/migration/plan/vhost-checks.ts';
import { hasRelaxedNodes, type PlannedQueue, type VhostPlan } from '../../runs/migration/plan/vhost-plan.ts';
import { exchangeShovelWarning } from '../../runs/migration/plan/window-checks.ts';
import { linkVerdicts } from '../../runs/migration/run-plan.ts';
import { amqp10Blockers } from '../../runs/steps/moved-messages.ts';
import { about, allowedBy } from '../../runs/vhosts/findings.ts';
import { readRings, ringVerdicts } from '../../runs/vhosts/hash-rings.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';

/** Runs the checks of a migration in place, and those of the new arguments. Throws API errors. */
export async function changeVerdicts(
  cluster: Cluster,
  survey: MigrationSurvey,
  vhost: VhostSurvey,
  plan: VhostPlan,
  refused: readonly { readonly name: string; readonly reason: string }[],
  overrides: readonly Override[],
): Promise<readonly Verdict[]> {
  const { queues } = plan;
  const refusals = [...Map.groupBy(refused, ({ reason }) => reason)].flatMap(([reason, group]) =>
    about('blocker', group, `a queue cannot be changed if ${reason}`),
  );
  const own = toVerdicts(
    'change',
    [...refusals, ...changeFindings(survey, vhost, queues)],
    'the queues can be changed',
  );
  if (queues.length === 0) return refusals.length === 0 ? [] : own;
  const converts = queues.some((queue) => typesOf(queue).from === 'classic' && typesOf(queue).to === 'quorum');
  const shared = [...clusterVerdicts(survey, [plan], {}), ...vhostVerdicts(survey, vhost, plan)]
    .filter(({ check }) => converts || !['conversion', 'clients'].includes(check))
    .map(withOwnAdvice);
  return [
    ...own,
    ...shared,
    ...(await autoDeleteVerdicts(cluster, vhost)),
    ...exchangeShovelWarning(vhost),
    ...retryWarnings(vhost, plan),
    ...(await linkVerdicts(cluster, vhost.name)),
    ...ringVerdicts(vhost.name, await readRings(cluster, vhost.routes, { vhost: vhost.name, queues }), overrides),
    ...toVerdicts('protocols', await amqp10Blockers(cluster, [vhost.name], queues), ''),
  ].map(allowedBy(overrides));
}

/** Returns why a queue cannot be declared again with this type; undefined if it can. */
export function refusalOf(queue: Queue, type: string): string | undefined {
  if (typeOfQueue(queue) === 'stream') return 'it is a stream, whose offsets a move would change';
  if (!['classic', 'quorum'].includes(typeOfQueue(queue))) return 'a plugin provides its type';
  if (queue.exclusive) return 'it is exclusive. It ends with its connection, so restart its client instead';
  if (queue.auto_delete) return 'it is auto-delete. It ends with its last consumer, so stop all its clients instead';
  if (queue.durable === false && type === 'quorum') return 'it is not durable, and a quorum queue must be durable';
  return reasonToStay({ ...queue, durable: true });
}

/** This command has none of --drop, --into and --keep-classic. */
function withOwnAdvice(verdict: Verdict): Verdict {
  if (verdict.rule === 'global-prefetch' || verdict.rule === 'celery-prefetch')
    return { ...verdict, advice: 'Leave these queues classic, or configure their clients for quorum queues first.' };
  if (verdict.rule !== 'selection') return verdict;
  if (verdict.check === 'conversion')
    return { ...verdict, advice: 'Remove the argument with --unset, or the key from the policy.' };
  return verdict.check === 'authorisation'
    ? { ...verdict, advice: 'Stop the clients of this virtual host yourself.', override: 'message-loss' }
    : verdict;
}

function changeFindings(
  survey: MigrationSurvey,
  vhost: VhostSurvey,
  queues: readonly PlannedQueue[],
): readonly RunFinding[] {
  const existing = new Set(vhost.queues.map(({ name = '' }) => name));
  const expiring = queues.filter(
    (queue) => queue.messages !== 0 && Number.isFinite(backlogLifetime(queue, vhost.routes, existing)),
  );
  const becoming = (type: string) =>
    queues.filter((queue) => typesOf(queue).from !== type && typesOf(queue).to === type);
  const unrouted = queues.filter(({ arguments: args, oldArguments }) => {
    const { exchange } = deadLetterRoute(args);
    return exchange && exchange !== deadLetterRoute(oldArguments).exchange && !vhost.routes.has(exchange);
  });
  const setDefault = commandToType('update_vhost_metadata', [vhost.name], { 'default-queue-type': 'classic' });
  const first = hasRelaxedNodes(survey)
    ? ''
    : ` Before that, set ${relaxedCheckSetting} = true, so that clients can still declare its quorum queues without a type.`;
  return [
    ...about(
      'blocker',
      expiring,
      'the new TTL or dead letter route deletes the waiting messages unless consumers take them in time',
      'Let consumers empty these queues first.',
    ).map((found): RunFinding => ({ ...found, override: 'message-loss' })),
    ...about(
      'warning',
      queues.filter(returnsLate),
      'x-expires (or the policy key expires) is below 60 s, so clients reconnect before the backlog is restored, and new messages can overtake it',
    ),
    ...about(
      'warning',
      hasFeature(survey.version, 'quorum_priorities') ? becoming('quorum') : [],
      'a quorum queue obeys the message property priority, so messages that have it change their order',
    ),
    ...about(
      'blocker',
      becoming('classic').filter(
        ({ arguments: args, before, after }) =>
          'dead-letter-exchange' in before.definition && deadLetterRoute(args, after.definition).exchange === undefined,
      ),
      'classic queues get another policy, and lose the dead letter exchange of their present one',
      'Give the key dead-letter-exchange to a policy for these classic queues first.',
    ).map((found): RunFinding => ({ ...found, override: 'message-loss' })),
    ...about(
      'warning',
      becoming('classic').filter(({ before, after }) =>
        Object.keys(before.definition).some((key) => !(key in after.definition) && key !== 'delivery-limit'),
      ),
      'classic queues get another policy, and lose keys of their present one',
    ),
    ...about('warning', unrouted, 'the new dead letter exchange does not exist, so dead letters are dropped from'),
    ...about(
      'warning',
      becoming('quorum').filter((queue) =>
        Number.isFinite(limitOf('expires', queue.arguments, queue.after.definition)),
      ),
      'a declaration does not renew expires on a quorum queue, so without a consumer these are deleted with their messages',
    ),
    ...about(
      'warning',
      becoming('classic'),
      'a classic queue has no replicas, is unavailable while its node is down, and loses transient messages at a restart',
    ),
    ...about(
      'warning',
      vhost.defaultQueueType === 'quorum' ? becoming('classic') : [],
      'the default queue type is quorum, so clients get error 406 if they declare these without a type',
      `Change the default of the virtual host.${first} Type: ${setDefault}`,
    ),
  ];
}
