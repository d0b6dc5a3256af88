import { printJson } from '../../../api/json.ts';
import { joinNames } from '../../../checks/finding.ts';
import { toStored } from '../../../checks/preflight/verdict.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { findMirroringPolicies, leftoverPolicyAdvice } from '../../../definitions/mirroring-policies.ts';
import { counted, folded } from '../../../format/prose.ts';
import type { Result } from '../../../format/result.ts';
import { duration } from '../../../format/time-text.ts';
import { visibleLines } from '../../../format/visible.ts';
import type { migrationPlan } from '../../../output/answers/reports.ts';
import { asReport, type Report } from '../../../output/report.ts';
import { noLimit, type PolicyCopy } from '../../../queues/quorum/policies.ts';
import { type ClientAdvice, canRelaxUntyped } from '../../../queues/quorum/redeclaration.ts';
import type { Change } from '../../../queues/quorum/settings.ts';
import { entranceOf } from '../../../queues/rules/entrance.ts';
import { splitQueueTypes } from '../../../run-options/conversion.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { hideInReport, hideSecrets } from '../../../text/hide-secrets.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { verdictsText } from '../../progress/plan-text.ts';
import { amqp10Lines } from '../../steps/moved-messages.ts';
import { sizeText } from '../../vhosts/node-room.ts';
import { type MigrationPlan, planMigration } from './migration-plan.ts';
import { firstLines, foldWarnings, largestFirst, mostListed } from './shorten.ts';
import { type Backlog, type Speed, totalOf } from './speed.ts';
import { changeSubject } from './vhost-checks.ts';
import { convertedQueues, migrationCommandLine, type PlannedQueue, type VhostPlan } from './vhost-plan.ts';

interface PlanInput {
  readonly flags: Selection & { readonly measure: boolean };
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
}

/** Prints the plan. The exit code is 69 if it has a blocker. */
export async function showMigrationPlan(input: PlanInput): Promise<Result> {
  const { flags, cluster, signal, outputFormat } = input;
  if (flags.measure) input.note('Measuring the speed with test messages in a temporary virtual host ...');
  const plan = await planMigration(cluster, flags, { measure: flags.measure ? { signal } : undefined });
  const { version } = plan.survey;
  const leftovers =
    outputFormat === 'json'
      ? []
      : leftoverPolicyAdvice(
          await findMirroringPolicies(
            cluster.api,
            version,
            flags.vhost,
            flags['keep-classic'],
            splitQueueTypes(flags['default-queue-type']),
          ),
          version,
        );
  const text =
    outputFormat === 'json'
      ? printJson(hideInReport(migrationJson(plan)))
      : folded(visibleLines(hideSecrets(migrationText(plan, leftovers))));
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      await sink('stdout', Buffer.from(`${text}\n`));
      return isBlocked(plan) ? 69 : 0;
    },
  };
}

const isBlocked = ({ verdicts }: MigrationPlan): boolean => verdicts.some(({ level }) => level === 'blocker');

export function migrationJson(plan: MigrationPlan): Report<typeof migrationPlan> {
  const { survey, speed, vhosts, verdicts } = plan;
  return asReport({
    version: 1,
    cluster: survey.cluster,
    rabbitmq: survey.version,
    blocked: isBlocked(plan),
    speed,
    vhosts: vhosts.map(({ notInherited, queues, kept, ...vhost }) => ({
      ...vhost,
      queues: queues.map(({ types, ...queue }) => queue),
      kept: kept.map(({ name }) => name),
    })),
    verdicts: verdicts.map(toStored),
  });
}

export function migrationText(plan: MigrationPlan, leftovers: readonly string[] = []): string {
  const { survey, selection, vhosts, verdicts } = plan;
  const withWork = vhosts.filter((vhost) => convertedQueues(vhost).length > 0);
  const isBrief = vhosts.length > mostDescribed;
  const commands = firstLines(isBrief ? largestFirst(withWork) : withWork, ({ name }) =>
    migrationCommandLine({ ...selection, vhost: name }),
  );
  const next =
    withWork.length === 0 ? 'Nothing to convert.' : ['To start:', ...commands.map((line) => `  ${line}`)].join('\n');
  return [
    `Migration to quorum queues on ${survey.cluster}, RabbitMQ ${survey.version}`,
    ...(isBrief ? [vhostTotals(vhosts)] : vhosts.map((vhost) => vhostLines(vhost, survey.version))).map((lines) =>
      lines.join('\n'),
    ),
    withWork.length === 0 ? '' : speedText(plan.speed, selection),
    verdictsText(isBrief ? foldWarnings(verdicts) : verdicts),
    isBlocked(plan) ? '' : next,
    leftovers.join('\n'),
  ]
    .filter((part) => part !== '')
    .join('\n\n');
}

/** With more virtual hosts, each gets only one line. */
const mostDescribed = 5;

function vhostTotals(vhosts: readonly VhostPlan[]): readonly string[] {
  const summary = (queues: readonly PlannedQueue[]) => {
    const converted = convertedQueues({ queues });
    return `converts ${converted.length} of ${counted(queues.length, 'selected classic queue')} (${backlogText(converted)})`;
  };
  const line = (plan: VhostPlan) => `${plan.name}: ${summary(plan.queues)} in ${timeText(plan)}`;
  return [
    `${vhosts.length} virtual hosts, in place: ${summary(vhosts.flatMap(({ queues }) => queues))}`,
    ...firstLines(largestFirst(vhosts), line).map((text) => `  ${text}`),
    'Each time is the downtime of that virtual host. Add --vhost NAME for the details of one virtual host, or -o json for all.',
  ];
}

const timeText = ({ bytes, seconds }: VhostPlan): string =>
  `${bytes === null ? 'at least' : 'about'} ${duration(seconds)}`;

function backlogText(queues: readonly Backlog[]): string {
  const messages = totalOf(queues, 'messages');
  return messages === 0 ? 'empty' : `${messagesText(messages)}, ${bytesText(totalOf(queues, 'bytes'))}`;
}

/** Describes the plan for one virtual host: queues, policies, clients, disk and time. */
export function vhostLines(plan: VhostPlan, version: string): readonly string[] {
  const { name, into, queues, setsDefaultQueueType: type } = plan;
  const count = convertedQueues(plan).length;
  const title = `Virtual host ${name}, ${into === undefined ? 'in place' : `into ${into}`}: converts ${count} of ${counted(queues.length, 'selected classic queue')}`;
  if (count === 0) return [title, ...section('Queues', queueLines(queues))];
  return [
    title,
    ...section('Queues', queueLines(queues)),
    ...section('Policies', [
      ...firstLines(
        plan.switchedOff,
        ({ kind, name, keys }) =>
          `${kindNames[kind]} ${name} does not apply to quorum queues, because of ${keys.join(', ') || 'its apply-to'}`,
      ),
      ...firstLines(plan.copies, copyLines),
    ]),
    ...section('Clients that declare a converted queue', [
      ...plan.clients.flatMap(clientLines),
      ...(type === undefined ? [] : [`For this, the default queue type of ${into ?? name} becomes ${type}.`]),
      ...(plan.laterQueueType === 'classic' ? [laterQueuesText(plan, version)] : []),
    ]),
    ...section('Consumers', consumerLines(plan, version)),
    ...section('Needs', [
      `${plan.diskBytes === null ? 'an unknown amount' : sizeText(plan.diskBytes)} of disk on each node, to move ${messagesText(plan.messages)} (${bytesText(plan.bytes)})`,
      `${timeText(plan)}${into === undefined ? ', during which clients cannot connect' : ' to move these messages; clients move one by one before that'}`,
      ...(into === undefined ? [lockOutText] : []),
    ]),
  ];
}

export const lockOutText = 'A client that tries to connect gets error 530, and some libraries then stop reconnecting.';

function laterQueuesText({ leavesDurableClassic }: VhostPlan, version: string): string {
  const canChoose = !leavesDurableClassic && canRelaxUntyped(version);
  const replicas = hasFeature(version, 'mirrored_queues') ? 'no replicas once mirroring ends' : 'no replicas';
  return `Queues that are declared afterwards without a type are classic, and have ${replicas}.${canChoose ? ' To make them quorum queues, add --default-queue-type quorum.' : ''}`;
}

export const subscribersText =
  'Subscribers of streams and of exclusive, auto-delete, transient or new queues must move together with their publishers.';

const deliveryLimitText = (limit: number | string): string =>
  `A converted queue drops or dead-letters a message after ${limit} requeues, unless it has a delivery limit already.`;

function consumerLines({ name, into, federates, deliveryLimit }: VhostPlan, version: string): readonly string[] {
  return [
    deliveryLimit !== undefined && deliveryLimitText(deliveryLimit),
    into !== undefined && !federates && `In ${into}, they get the messages of ${name} only when you finish.`,
    into !== undefined && subscribersText,
    `A message that ${into === undefined ? 'the run' : 'finish'} moves keeps its routing key, but its exchange becomes ${entranceOf('QUEUE')}. That exchange stays, for consumers that retry by publishing to it.`,
    ...amqp10Lines(version),
    hasFeature(version, 'quorum_priorities') &&
      'Messages with the property priority change their order: quorum queues obey it even without x-max-priority.',
  ].filter((line) => line !== false);
}

export const messagesText = (count: number | null): string =>
  count === null ? 'an unknown number of messages' : counted(count, 'message');

const bytesText = (bytes: number | null): string => (bytes === null ? 'size unknown' : sizeText(bytes));

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [`  ${title}`, ...lines.map((line) => `    ${line}`)];

/** Queues with the same changes stand together, above one list of these changes. */
function queueLines(queues: readonly PlannedQueue[]): readonly string[] {
  if (queues.length > mostListed) return queueTotals(queues);
  const groups = new Map<string, string[]>();
  for (const queue of queues) {
    const line = queueLine(queue);
    const notes = queue.changes.map((change) => `  ${changeText(change)}`).join('\n');
    if (groups.get(notes)?.push(line) === undefined) groups.set(notes, [line]);
  }
  const changed = [...groups].filter(([notes]) => notes !== '');
  return [
    ...changed.flatMap(([notes, lines]) => [
      ...lines,
      ...(lines.length > 1 ? [`  for these ${lines.length} queues:`] : []),
      ...notes.split('\n'),
    ]),
    ...(groups.get('') ?? []),
  ];
}

function queueTotals(queues: readonly PlannedQueue[]): readonly string[] {
  const groupBy = (textsOf: (queue: PlannedQueue) => readonly string[]) => {
    const groups = new Map<string, PlannedQueue[]>();
    for (const queue of queues)
      for (const text of textsOf(queue)) if (groups.get(text)?.push(queue) === undefined) groups.set(text, [queue]);
    return [...groups].toSorted(([, one], [, other]) => other.length - one.length);
  };
  return [
    ...groupBy((queue) => [fateOf(queue)]).map(
      ([fate, group]) => `${counted(group.length, 'queue')} (${backlogText(group)}) → ${fate}`,
    ),
    ...firstLines(
      groupBy(({ changes }) => changes.map(changeText)),
      ([text, group]) => [text, `  for ${joinNames(group.map(({ name }) => name))}`],
    ),
    'The longest queues (migrate-queues plan lists all with -o json):',
    ...firstLines(largestFirst(queues), queueLine, 10).map((line) => `  ${line}`),
  ];
}

const queueLine = (queue: PlannedQueue): string =>
  `${queue.name} (${queue.mirrored ? 'mirrored' : 'classic'}, ${backlogText([queue])}) → ${fateOf(queue)}`;

const fateOf = ({ outcome, staysBecause }: PlannedQueue): string =>
  ({ converted: 'quorum', blocked: 'blocked', stays: `stays classic, because ${staysBecause}` })[outcome];

const changeText = (change: Change): string => `${change.effect}: ${changeSubject(change)}: ${change.reason}`;

const kindNames = { policies: 'policy', 'operator-policies': 'operator policy' } as const;

export const copyLines = ({
  kind,
  name,
  original,
  pattern,
  priority,
  definition,
  queues,
}: PolicyCopy): readonly string[] => [
  `new ${kindNames[kind]} ${name} for ${queues.length === 0 ? 'queues that are declared afterwards' : counted(queues.length, 'queue')}${original === undefined ? '' : `, instead of ${original}`}: priority ${priority}, pattern ${pattern.length > 200 ? `${pattern.slice(0, 200)}…` : pattern}`,
  `  ${printJson(definition)}${definition === noLimit ? ', which has no effect but to keep policies of lower priority from applying' : ''}`,
];

function clientLines({ declaration, outcome, advice }: ClientAdvice): readonly string[] {
  const how = {
    passive: 'passively, or not at all',
    quorum: 'with x-queue-type=quorum',
    'no type': 'without a type',
    classic: 'with x-queue-type=classic',
    'old arguments': 'with x-queue-mode or x-max-priority',
  }[declaration];
  const result = {
    accepted: 'accepted',
    refused: 'refused (406)',
    unknown: 'depends on a setting that could not be read',
  }[outcome];
  return [`${how}: ${result}`, ...(advice === undefined ? [] : [`  ${advice}`])];
}

/** Says which figures the prediction uses. */
export function speedText(
  { source, messagesPerSecond, bytesPerSecond, secondsPerQueue, roundTripSeconds }: Speed,
  selection: Selection,
): string {
  const figures = `${messagesPerSecond} messages/s, ${sizeText(bytesPerSecond)}/s, ${secondsPerQueue.toFixed(2)} s a queue`;
  const distance = `They include the measured round trip of ${Math.round(roundTripSeconds * 1000)} ms.`;
  return source === 'measured'
    ? `Times use the speed measured on this cluster: ${figures}.\n${distance}`
    : `Times use the reference speed of a small test machine: ${figures}.\n${distance}\nTo measure this cluster with test messages: ${migrationCommandLine(selection, { measure: true })}`;
}
