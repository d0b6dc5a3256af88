import { printJson } from '../../api/json.ts';
import { listParameters } from '../../api/parameters.ts';
import { listVhostPermissions } from '../../api/permissions.ts';
import { emptyIfNotFound, isFound } from '../../api/refusals.ts';
import { exchangeItems } from '../../api/topology.ts';
import { checkVhost, getVhost } from '../../api/vhosts.ts';
import { collectItems } from '../../async/items.ts';
import { joinNames } from '../../checks/finding.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import { toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { type ClusterState, inPlaceStates } from '../../cluster/stored-runs/state-name.ts';
import { storedVersion } from '../../cluster/stored-runs/stored-version.ts';
import { CheckFailed } from '../../errors.ts';
import { delayingType, federatedExchanges } from '../../queues/rules/routes.ts';
import { commandToType } from '../../text/advice.ts';
import type { PlanResult } from '../engine/procedure.ts';
import { amqp10Blockers, amqp10Lines, checkRetries, entranceLines } from '../steps/moved-messages.ts';
import { autoDeleteFindings } from '../vhosts/auto-delete-queues.ts';
import { allowedBy } from '../vhosts/findings.ts';
import { entersWithoutConnection } from '../vhosts/link-uris.ts';
import { shovelsWithoutUser } from './access.ts';
import { besideStates, nextCommands } from './beside.ts';
import { isMovable } from './finish.ts';
import type { MigrationRunOptions, MigrationRunPlan } from './options.ts';
import { clusterVerdicts } from './plan/cluster-checks.ts';
import { planMigration } from './plan/migration-plan.ts';
import { bufferPolicyFindings } from './plan/operator-policies.ts';
import { directionOf, type Migration, readMigrations } from './plan/record.ts';
import { endRecordFindings } from './plan/record-size.ts';
import { messagesText, speedText, vhostLines } from './plan/report.ts';
import { referenceSpeed, totalOf } from './plan/speed.ts';
import { takeMigrationSurvey } from './plan/survey.ts';
import { oversizedAmong } from './plan/vhost-checks.ts';
import { convertedQueues, planVhost } from './plan/vhost-plan.ts';
import { withheldFindings } from './plan/window-checks.ts';
import { awaitsFinish, connectedClientLines, unfinishedError } from './status.ts';

interface Planned {
  readonly migration: Migration;
  readonly details: readonly string[];
  readonly verdicts: readonly Verdict[];
}

const statesOf: Readonly<Record<Migration['way'], readonly ClusterState[]>> = {
  'in-place': inPlaceStates,
  beside: besideStates,
  finish: ['lock-out', 'move-out', 'clean-up'],
  return: ['lock-out', 'move-out', 'clean-up'],
};

/** Plans a run. Throws CheckFailed if the request does not fit the open migration of the virtual host. */
export async function planRun(
  cluster: Cluster,
  { members }: RunNodes,
  options: MigrationRunOptions,
): Promise<PlanResult<MigrationRunPlan>> {
  const { migration, details, verdicts } = await planWork(cluster, options);
  return { plan: { ...planOf(cluster, members, options, migration), details }, verdicts };
}

/** The plan lists the work. Only the migration record keeps the progress. */
export function planOf(
  cluster: Cluster,
  members: readonly { readonly name: string }[],
  options: RunOptions,
  {
    way,
    command,
    vhost,
    into,
    skipsFederation,
    queues,
    copies,
    defaultQueueType,
    predictedSeconds,
    borrowed = [],
  }: Migration,
): MigrationRunPlan {
  const task: Migration = {
    version: storedVersion,
    way,
    command,
    vhost,
    into,
    skipsFederation,
    queues,
    copies,
    defaultQueueType,
    predictedSeconds,
    borrowed,
    done: [],
  };
  return {
    cluster: cluster.name,
    options,
    nodes: [],
    members: members.map(({ name }) => name),
    toDo: queues.length === 0 ? [] : statesOf[way],
    task: printJson(task),
  };
}

async function planWork(cluster: Cluster, options: MigrationRunOptions): Promise<Planned> {
  const { vhost = '/', end } = options.migration ?? {};
  const open = (await readMigrations(cluster)).find((found) => found.vhost === vhost || found.into === vhost);
  if (open === undefined) {
    if (end === undefined) return planStart(cluster, vhost, options);
    throw new CheckFailed(`virtual host ${vhost} is not being migrated to a new one`, {
      hint: `Name the old virtual host with --vhost. To list the open migrations: ${commandToType('migrate-queues status')}`,
    });
  }
  if (open.command !== undefined) throw unfinishedError(open);
  if (!awaitsFinish(open)) {
    const details = [
      `An earlier migration of ${open.vhost} is unfinished and has lost its run lock. This run continues that migration, with the queues that were selected then.`,
    ];
    return { migration: open, details, verdicts: [] };
  }
  if (end !== undefined && open.vhost === vhost) return planEnd(cluster, { ...open, way: end }, options);
  throw new CheckFailed(`virtual host ${open.vhost} is already being migrated to ${open.into}`, {
    hint: nextCommands(open).join('\n'),
  });
}

async function planStart(
  cluster: Cluster,
  vhost: string,
  { migration: selection, overrides, ahead, speed: known, partOf }: MigrationRunOptions,
): Promise<Planned> {
  const { vhosts, verdicts, speed, survey } = await planMigration(
    cluster,
    { ...selection, vhost },
    { overrides, ahead, speed: known, isPart: partOf !== undefined },
  );
  const [plan] = vhosts;
  if (plan === undefined) throw new CheckFailed(`virtual host ${vhost} was deleted while the plan was made`);
  const { into, copies, setsDefaultQueueType: defaultQueueType, seconds: predictedSeconds } = plan;
  const queues = [...convertedQueues(plan), ...plan.kept].map((queue) => ({ ...queue, changes: [] }));
  const way = into === undefined ? 'in-place' : 'beside';
  const skipsFederation = selection?.['skip-federation'];
  const links = await linkVerdicts(cluster, vhost, into);
  return {
    migration: { way, vhost, into, skipsFederation, queues, copies, defaultQueueType, predictedSeconds, done: [] },
    details: [
      ...vhostLines(plan, survey.version),
      ...(queues.length === 0
        ? []
        : [
            ...(into === undefined ? [overflowText(vhost, overrides)] : []),
            ...(ahead ? [] : [speedText(speed, { ...selection, vhost })]),
          ]),
    ],
    verdicts: [...verdicts, ...(queues.length === 0 ? [] : links)],
  };
}

/** Reports the shovels and federation links that a run pauses, or does not copy. */
export async function linkVerdicts(cluster: Cluster, vhost: string, into?: string): Promise<readonly Verdict[]> {
  const all = await listParameters(cluster.api);
  const parameters = all.filter((parameter) => parameter.vhost === vhost);
  const ofKind = (kind: RegExp) => parameters.filter(({ component = '' }) => kind.test(component));
  return into === undefined
    ? [
        ...about(
          'links',
          'blocker',
          all.filter((shovel) => entersWithoutConnection(shovel, vhost)),
          'shovels with the protocol local and a login cannot be paused; delete them until the run has ended',
        ),
        ...about(
          'links',
          'warning',
          await shovelsWithoutUser(cluster.api, vhost),
          'shovels are paused during the downtime',
        ),
        ...about(
          'links',
          'warning',
          ofKind(/^federation-upstream$/),
          'federation links are disconnected while their queues are emptied and replaced. Their messages wait upstream meanwhile, and can overtake older ones or arrive twice. Upstreams',
        ),
      ]
    : about(
        'links',
        'warning',
        ofKind(/^(shovel|federation-)/),
        `shovels and federation upstreams are not copied to ${into}; move them like clients`,
      );
}

async function planEnd(cluster: Cluster, migration: Migration, { overrides }: RunOptions): Promise<Planned> {
  const { api } = cluster;
  const [from, to] = directionOf(migration);
  await checkVhost(api, to);
  const permissions = await emptyIfNotFound(api, listVhostPermissions(api, from));
  if (!(await isFound(getVhost(api, from))))
    return { migration, details: [`Virtual host ${from} no longer exists.`], verdicts: [] };
  const survey = await takeMigrationSurvey(cluster, from);
  const plans = survey.vhosts.map((vhost) => planVhost(survey, vhost, { into: to }, referenceSpeed));
  const queues = survey.vhosts.flatMap((vhost) => vhost.queues);
  const admitted = new Set((await listVhostPermissions(api, to)).map(({ user }) => user));
  const strangers = permissions.filter(({ user }) => !admitted.has(user)).map(({ user = '' }) => ({ name: user }));
  const exchanges = await collectItems(exchangeItems(api, from, ['name', 'type']));
  const moved = queues.filter(isMovable).map(({ name = '' }) => name);
  const backlogs = queues
    .filter(isMovable)
    .map((queue) => ({ ...queue, bytes: typeof queue.message_bytes === 'number' ? queue.message_bytes : null }));
  const clients = await connectedClientLines(cluster, from);
  const verdicts: readonly Verdict[] = [
    ...clusterVerdicts(survey, plans, { into: to, 'skip-federation': migration.skipsFederation }).map(
      allowedBy(overrides),
    ),
    ...toVerdicts('message-size', oversizedAmong(survey, from, moved), '').map(allowedBy(overrides)),
    ...toVerdicts('limits', endRecordFindings(survey.version, migration, backlogs), ''),
    { check: 'clients', level: clients.length > 1 ? 'warning' : 'ok', problem: clients.join('\n') },
    ...toVerdicts('retries', await checkRetries(api, to, moved), ''),
    ...toVerdicts('protocols', await amqp10Blockers(cluster, [from, to]), '').map(allowedBy(overrides)),
    ...toVerdicts('queues', await autoDeleteFindings(api, from), '').map(allowedBy(overrides)),
    ...survey.vhosts.flatMap((vhost) => toVerdicts('access', bufferPolicyFindings(survey, vhost), '')),
    ...survey.vhosts.flatMap((vhost) => toVerdicts('queues', withheldFindings(vhost, new Set(moved)), '')),
    ...about('access', 'warning', strangers, `users of ${from} have no permissions in ${to}`),
    ...about(
      'links',
      'blocker',
      [...(await shovelsWithoutUser(api, from)), ...survey.vhosts.flatMap((vhost) => vhost.linksWithOwnLogin ?? [])],
      `shovels or federation upstreams still use ${from}; delete them or point them to ${to}`,
    ),
    ...about(
      'links',
      'warning',
      survey.vhosts.flatMap(({ routes }) => federatedExchanges(routes)).map((name) => ({ name })),
      `a busy federation link keeps ${from} from becoming empty; first move the upstreams and policies of these exchanges to ${to}`,
    ),
    ...about(
      'queues',
      'warning',
      queues.filter((queue) => !isMovable(queue)),
      'the messages of streams and of exclusive, auto-delete and server-named queues are not moved',
    ),
    ...about(
      'exchanges',
      'warning',
      exchanges.filter(({ type }) => type === delayingType),
      `messages that wait in a delayed-message exchange are not counted or moved, and are lost when ${from} is deleted; let them reach their queues first. Exchanges`,
    ),
  ];
  const messages = totalOf(
    queues.filter(isMovable).map(({ messages = null }) => ({ messages, bytes: null })),
    'messages',
  );
  return {
    migration,
    verdicts,
    details: [
      `Closes virtual host ${from}, and moves ${messagesText(messages)} to ${to}.`,
      overflowText(to, overrides),
      ...entranceLines(moved),
      ...amqp10Lines(survey.version),
    ],
  };
}

const overflowText = (vhost: string, overrides: RunOptions['overrides']): string =>
  overrides.includes('message-loss')
    ? `With --allow-message-loss, a queue in ${vhost} drops what exceeds its length limit.`
    : `During the move, a temporary policy makes a full queue in ${vhost} refuse new messages instead of dropping old ones.`;

const about = (
  check: RunCheckName,
  level: Verdict['level'],
  objects: readonly { readonly name?: string }[],
  problem: string,
): readonly Verdict[] =>
  objects.length === 0
    ? []
    : [{ check, level, problem: `${problem}: ${joinNames(objects.map(({ name = '' }) => name))}` }];
