import type { Consumer } from '../../../api/connections.ts';
import { defaultQueueTypeOf, listVhosts } from '../../../api/vhosts.ts';
import { joinNames, type Subject } from '../../../checks/finding.ts';
import { bootVerdicts } from '../../../checks/preflight/boot-definitions.ts';
import { withGlobalPrefetch } from '../../../checks/preflight/global-prefetch.ts';
import {
  notChecked,
  type RunFinding,
  toVerdicts,
  type Verdict,
  withAdvice,
} from '../../../checks/preflight/verdict.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { listOf } from '../../../definitions/document.ts';
import { canRelaxUntyped, redeclarationOutcome, relaxedCheckSetting } from '../../../queues/quorum/redeclaration.ts';
import { commandToType, settingCommands } from '../../../text/advice.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { about, advisingSelection, finding } from '../../vhosts/findings.ts';
import { type MigrationSurvey, readSettings, type VhostSurvey } from './survey.ts';
import { convertedQueues, hasRelaxedNodes, type VhostPlan } from './vhost-plan.ts';

/** Reports the clients of one virtual host that the converted queues refuse, or treat differently. */
export function clientFindings(survey: MigrationSurvey, vhost: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const { version } = survey;
  const names = new Set(convertedQueues(plan).map(({ name }) => name));
  const affected = vhost.consumers.filter(({ queue }) => names.has(queue?.name ?? ''));
  const queuesOf = (found: typeof affected) => found.map(({ queue = {} }) => queue);
  const untyped = plan.clients.find(({ declaration }) => declaration === 'no type');
  const acceptsTyped = plan.clients.some((one) => one.declaration === 'classic' && one.outcome === 'accepted');
  const typed = acceptsTyped ? '' : ', like those that send x-queue-type=classic (FastStream, Hutch)';
  return [
    ...prefetchBlocker(survey, vhost, affected),
    ...finding(
      untyped?.advice !== undefined,
      'warning',
      `${refusalText(untyped?.outcome)}${typed}`,
      untyped?.advice,
    ).map(untyped?.way === 'new virtual host' ? advisingSelection : advising(relaxCheck, canRelaxUntyped(version))),
    ...about(
      'warning',
      queuesOf(affected.filter(({ exclusive }) => exclusive)),
      'consumers are exclusive, which quorum queues do not enforce',
      'Use x-single-active-consumer instead.',
    ),
  ];
}

const refusalText = (outcome: string | undefined): string =>
  `clients that declare a converted queue without a type ${outcome === 'unknown' ? 'may' : 'will'} get error 406`;

export const relaxCheck = `${relaxedCheckSetting} = true`;

const advising =
  (setting: string, applies = true) =>
  (found: RunFinding): RunFinding =>
    applies ? { ...found, settings: [setting] } : found;

/** `withPrefetchWays` adds the advice. If channels do not report a global prefetch, its consumers seem to have no prefetch. */
function prefetchBlocker(
  { version, globalPrefetch }: MigrationSurvey,
  { name: vhost, channels, queues }: VhostSurvey,
  consumers: readonly Consumer[],
): readonly RunFinding[] {
  const isGuess = !hasFeature(version, 'global_prefetch_of_channel') && (globalPrefetch?.logged.length ?? 0) > 0;
  const users = isGuess
    ? consumers.filter((consumer) => consumer.ack_required && consumer.prefetch_count === 0)
    : withGlobalPrefetch(consumers, channels);
  const objects = [...new Set(users.map(({ queue }) => queue?.name ?? ''))].map(
    (name): Subject => ({ kind: 'queue', vhost, name }),
  );
  // Each Celery worker has such a queue for its remote control.
  const rule = queues.some(({ name }) => name?.endsWith('.celery.pidbox')) ? 'celery-prefetch' : 'global-prefetch';
  const use = isGuess ? 'have no per-consumer prefetch, and the logs show that clients use' : 'use';
  return about(
    'blocker',
    objects,
    `consumers ${use} global prefetch, for which a quorum queue closes their connection`,
  ).map((found) => ({ ...found, objects, rule, ...(isGuess && { override: 'refused-clients' }) }));
}

/** Finds the users of global prefetch that are not connected now, such as a worker that is stopped for the window. */
export function loggedPrefetchVerdicts({ globalPrefetch, version }: MigrationSurvey): readonly Verdict[] {
  const { logged = [], unread = [] } = globalPrefetch ?? {};
  const problem = `clients have used global prefetch, and a converted queue will refuse such consumers with error 540. Logged by ${joinNames(logged)}`;
  const found = [
    ...finding(logged.length > 0, 'warning', problem).map((one): RunFinding => ({ ...one, rule: 'global-prefetch' })),
    ...(hasFeature(version, 'deprecated_features')
      ? []
      : [
          notChecked(
            `whether consumers that are stopped use global prefetch, as Celery does: ${version} does not log it`,
          ),
        ]),
    ...unread.map(({ node, reason }) => notChecked(`its log was not searched for global prefetch: ${reason}`, node)),
  ];
  return toVerdicts('clients', found, '');
}

/** Checks that the next start of a node does not undo what the migration does for clients. */
export function nextBootVerdicts(
  { boot, version, vhosts, settings, relaxedUntilBoot = [] }: MigrationSurvey,
  plans: readonly VhostPlan[],
): readonly Verdict[] {
  if (boot === undefined) return [];
  const planned = plans.flatMap(({ name, into, setsDefaultQueueType }) => {
    const hasQuorum = vhosts.some((vhost) => vhost.name === (into ?? name) && vhost.defaultQueueType === 'quorum');
    const type = setsDefaultQueueType ?? (hasQuorum ? 'quorum' : undefined);
    return type === undefined ? [] : [[into ?? name, type] as const];
  });
  const reopened = plans
    .filter(({ into }) => into !== undefined)
    .flatMap(({ name, into }) =>
      about(
        'warning',
        boot.files
          .filter(({ document = {} }) => listOf(document, 'permissions').some(({ vhost }) => vhost === name))
          .map(({ path }) => ({ name: path })),
        `after migrate-queues finish, clients could connect to ${name} again, because a node imports its permissions at each start from`,
        `When you finish, replace the objects of ${name} there with those of ${into}.`,
      ),
    );
  const mayRelax = canRelaxUntyped(version) && hasRelaxedNodes({ settings }) !== true;
  const planAgain =
    'If you turn on the relaxed check, plan again before you write the copy of the definitions file, because the default queue type can then differ.';
  const strictAgain = finding(
    relaxedUntilBoot.length > 0 &&
      plans.some(
        (plan) => convertedQueues(plan).length > 0 && new Map(planned).get(plan.into ?? plan.name) !== 'quorum',
      ),
    'warning',
    `the relaxed check is on, but not in the configuration files of ${joinNames(relaxedUntilBoot)}, so after the next start ${refusalText('refused')}`,
  ).map(advising(relaxCheck));
  return [
    ...toVerdicts('clients', strictAgain, ''),
    ...bootVerdicts(boot, { from: version, planned: new Map(planned) }).map((verdict) =>
      verdict.rule === 'boot-file' && mayRelax ? withAdvice(verdict, planAgain) : verdict,
    ),
    ...toVerdicts('boot-definitions', reopened, ''),
  ];
}

/** Returns a warning for the end of a run, if these migrated virtual hosts still refuse clients. Throws API errors. */
export async function refusalReminder(cluster: Cluster, migrated: readonly string[]): Promise<readonly RunFinding[]> {
  if (migrated.length === 0) return [];
  const vhosts = (await listVhosts(cluster.api)).filter(
    (vhost) => migrated.includes(vhost.name ?? '') && defaultQueueTypeOf(vhost) !== 'quorum',
  );
  if (vhosts.length === 0) return [];
  const { rabbitmq: version } = await cluster.version();
  const canRelax = canRelaxUntyped(version);
  const relaxedCheck = canRelax && hasRelaxedNodes({ settings: await readSettings(cluster, []) });
  const [first, ...others] = vhosts.flatMap((vhost): readonly RunFinding[] => {
    const { name = '' } = vhost;
    const defaultQueueType = defaultQueueTypeOf(vhost);
    const outcome = redeclarationOutcome('no type', { version, defaultQueueType, relaxedCheck });
    if (outcome === 'accepted') return [];
    const setType = commandToType('update_vhost_metadata', [name], { 'default-queue-type': 'classic' });
    const needsType = canRelax && defaultQueueType === undefined && !hasFeature(version, 'implicit_classic_type');
    const advice = needsType ? `The virtual host needs a default queue type: ${setType}` : undefined;
    return [{ level: 'warning', problem: `In ${name}, ${refusalText(outcome)}.`, advice, separator: ' ' }];
  });
  if (first === undefined) return [];
  const more = others.map(({ problem, advice }) => (advice ? `${problem} ${advice}` : problem));
  if (canRelax && !relaxedCheck) more.push(`To accept them:\n${settingCommands(relaxedCheckSetting, 'true')}`);
  return [more.reduce(withAdvice<RunFinding>, first)];
}
