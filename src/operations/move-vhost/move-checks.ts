// Judges the two clusters, and what the downtime and the move do to the messages.

import { reachAmqp } from '../../amqp/open.ts';
import type { ClusterNode } from '../../api/nodes.ts';
import type { Parameter } from '../../api/parameters.ts';
import { joinNames } from '../../checks/finding.ts';
import { errorBlocker, notChecked, type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { belongsToLink } from '../../definitions/link-exchanges.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { duration } from '../../format/time-text.ts';
import { federatedEntrances } from '../../queues/rules/entrance.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { bytesIn } from '../../queues/rules/room.ts';
import { delayingType } from '../../queues/rules/routes.ts';
import { about, finding } from '../../runs/vhosts/findings.ts';
import { entersWithoutConnection, hostsEntering } from '../../runs/vhosts/link-uris.ts';
import { smallDisks, unfitNodes } from '../../runs/vhosts/node-room.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import { gainsFeature } from '../../versions/capabilities.ts';
import { isCopied } from './compare.ts';
import { type Judged, levelOfMove, liftedBy, withPermission } from './definition-checks.ts';
import type { MoveOptions } from './options.ts';
import type { MoveRecord } from './record.ts';
import { ownQueues } from './target-checks.ts';

export interface SideSurvey {
  readonly cluster: Cluster;
  readonly name: string;
  readonly nodes: readonly ClusterNode[];
  readonly members: readonly string[];
  /** Present if a move has closed the virtual host. */
  readonly record: MoveRecord | undefined;
  /** The record of an abort that has left messages, also if the virtual host is open. */
  readonly withRest?: MoveRecord | undefined;
}

export interface MoveSurvey extends Judged {
  readonly ours: SideSurvey;
  readonly theirs: SideSurvey;
  /** The queues whose messages move. */
  readonly moving: readonly QueueFacts[];
  readonly bytes: number | undefined;
  /** Those of the whole source. */
  readonly parameters: readonly Parameter[];
  readonly theirParameters: readonly Parameter[];
  /** The estimated downtime. */
  readonly seconds: number;
}

export async function clusterVerdicts(
  survey: MoveSurvey,
  signal: AbortSignal | undefined,
): Promise<readonly Verdict[]> {
  const { options, ours, theirs, moving, bytes, seconds } = survey;
  const sides = options.definitionsOnly ? [theirs] : [ours, theirs];
  const unreached = async ({ cluster, name }: SideSurvey): Promise<readonly RunFinding[]> =>
    reachAmqp(cluster, cluster.amqpUrl, signal).then(
      () => [],
      (error: unknown) => {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        const { advice, ...found } = errorBlocker(error, `${name}: `);
        const own = cluster === theirs.cluster ? advice?.replaceAll('--amqp-url', '--to-amqp-url') : advice;
        return [{ ...found, level: levelOfMove(options), advice: own }];
      },
    );
  // An alarm blocks only publishers, and a move away is one way to end it.
  const withoutAlarms = (node: ClusterNode) => ({ ...node, mem_alarm: false, disk_free_alarm: false });
  const unfit = sides.flatMap((side) =>
    unfitNodes(
      { nodes: side === ours ? side.nodes.map(withoutAlarms) : side.nodes },
      commandInCluster(side.name, 'health'),
    ),
  );
  // A quorum queue writes a message twice, and every message has properties.
  const stored =
    2 * moving.reduce((sum, queue) => sum + 200 * (queue.counts?.messages ?? 0) + (bytesIn(queue) ?? 0), 0);
  const room = [
    ...smallDisks(theirs, stored),
    ...(bytes === undefined ? [notChecked('the size of some queues and of their messages is unknown')] : []),
  ];
  const fewer = `${theirs.name} has fewer nodes than ${ours.name}, so replicated queues may survive fewer failures`;
  const tooLong = `the downtime may last ${duration(seconds)}, and --max-outage aborts the move after ${options.maxOutage} s`;
  const isKnown = sides.every(({ nodes }) => nodes.every(({ disk_free }) => typeof disk_free === 'number'));
  return [
    ...toVerdicts(
      'nodes',
      [...unfit, ...finding(theirs.members.length < Math.min(3, ours.members.length), 'warning', fewer)],
      'all nodes run',
      isKnown,
    ),
    ...toVerdicts(
      'amqp',
      (await Promise.all([ours, theirs].map(unreached))).flat(),
      'both clusters accept connections',
    ),
    ...(options.definitionsOnly ? [] : toVerdicts('disk', room, 'the target has room for the messages')),
    ...toVerdicts('outage', finding(seconds > (options.maxOutage ?? seconds), 'warning', tooLong), ''),
  ];
}

/** `earlier` is the record of a move that has closed the target, or left messages there. Only the plan has `judged`; a run passes only queues that the source has. */
export function leftoverVerdicts(
  options: MoveOptions,
  filled: readonly QueueFacts[],
  earlier?: MoveRecord,
  judged?: Judged,
): readonly Verdict[] {
  const { vhost, from, to } = options;
  const known = judged && new Set(judged.source.queues.map(({ name }) => name));
  const isKnown = ({ name }: QueueFacts) => known?.has(name) ?? true;
  const queues = filled.filter((queue) => queue.type !== 'stream' && isKnown(queue));
  const streams = filled.filter((queue) => queue.type === 'stream' && isKnown(queue));
  const areReal = earlier && (earlier.opened || earlier.hasRest || !earlier.ended);
  const advice = (action: string, command: string, [first]: readonly QueueFacts[]) => {
    if (areReal) return 'An earlier move has left these messages there, so they are production messages. Keep them.';
    const words = `Only if a rehearsal has left them, ${action}: ${commandInCluster(to, command, [first?.name ?? ''], { vhost })}`;
    return judged ? withPermission(judged, words) : words;
  };
  const uncounted = (judged?.target.queues ?? []).filter((one) => one.type === 'stream' && !one.counts && isKnown(one));
  const unknown = {
    ...notChecked(
      `the management statistics of ${to} have no message count for these streams: ${joinNames(uncounted.map(({ name }) => name))}`,
    ),
    advice: `Consumers would read any messages in them after the move. If the streams are new, plan again in a minute. Otherwise check the offsets of each: ${commandInCluster(to, 'stream_status', [uncounted[0]?.name ?? ''], { vhost })}`,
  };
  const level = levelOfMove(options);
  const found = [
    ...about(
      level,
      queues,
      `${to} has messages already, which consumers would get before those of ${from}`,
      advice('purge each queue', 'purge_queue', queues),
    ),
    // A cluster keeps its streams when the virtual host leaves it.
    ...about(
      earlier?.opened ? 'warning' : level,
      streams,
      `these streams on ${to} have messages already, which consumers would read after the move`,
      advice('delete each stream, and the move declares it again', 'delete_queue', streams),
    ),
    ...about(
      level,
      filled.filter((queue) => queue.type !== 'stream' && !isKnown(queue)),
      `${to} has messages in queues that ${from} does not have`,
      `If they belong to another application, keep them. The move and an abort leave them on ${to}, but the move disconnects that application until it ends.`,
    ),
  ];
  return toVerdicts(
    'leftovers',
    [...liftedBy('queued-messages', found), ...(uncounted.length > 0 ? [unknown] : [])],
    'the queues of the target are empty',
  );
}

export function messageVerdicts(survey: MoveSurvey, withheld: readonly RunFinding[] = []): readonly Verdict[] {
  const { options, ours, theirs, target } = survey;
  const filled = target.queues.filter((queue) => isCopied(queue) && queue.counts?.messages);
  // A run that has lost its lock has left these.
  const isContinued = ours.record?.counted !== undefined;
  return [
    ...(isContinued ? [] : leftoverVerdicts(options, filled, theirs.record ?? theirs.withRest, survey)),
    ...toVerdicts(
      'messages',
      [...risks(survey), ...targetRisks(survey, survey.seconds)],
      'no message is lost during the downtime',
    ),
    ...toVerdicts('left-behind', [...withheld, ...leftBehind(survey), ...outsideLinks(survey)], 'nothing stays behind'),
  ];
}

const isFilled = ({ counts }: QueueFacts) => counts?.messages !== 0;
const hasDeadLetters = ({ deadLetters }: QueueFacts) => deadLetters.exchange !== undefined;
const isTemporary = ({ definition }: QueueFacts) => Boolean(definition.exclusive || definition.auto_delete);
const outlivesMessages = (queue: QueueFacts) => queue.type === 'classic' && queue.messageTtl < queue.expires;
const overflows = (queue: QueueFacts) =>
  !queue.refuses && ((queue.counts?.messages ?? 0) > queue.maxLength || (queue.sample?.bytes ?? 0) > queue.maxBytes);
const hasFewDeliveries = ({ deliveryLimit = Number.POSITIVE_INFINITY }: QueueFacts) => deliveryLimit < 3;
/** The milliseconds that an outage with this estimate may well take. */
const likelyOutage = (seconds: number) => (60 + 3 * seconds) * 1000;

/** The move closes the target too, which does to its own queues what the lock-out does to those of the source. */
export function targetRisks(judged: Judged, seconds: number): readonly RunFinding[] {
  const { options, target } = judged;
  if (target.isClosed) return [];
  const { to } = options;
  const level = levelOfMove(options);
  const { own } = ownQueues(judged);
  const queues = target.queues.filter(({ name, type }) => own.has(name) && type !== 'stream');
  const lasting = queues.filter((queue) => !isTemporary(queue));
  const leased = lasting.filter((queue) => Number.isFinite(queue.expires) && !outlivesMessages(queue));
  const isEnding = (queue: QueueFacts) => queue.expires < likelyOutage(seconds) && isFilled(queue);
  return [
    ...liftedBy('message-loss', [
      ...about(
        level,
        lasting.filter(overflows),
        `closing ${to} returns unacknowledged messages, which makes these queues of ${to} exceed their length limit`,
        'Let their consumers shorten them, or raise the limit.',
      ),
      ...about(
        level,
        lasting.filter(hasFewDeliveries),
        `closing ${to} returns unacknowledged messages, which these queues of ${to} drop or dead-letter at their delivery limit`,
        'Raise their delivery-limit to 3 or more.',
      ),
      ...about(
        level,
        leased.filter(isEnding),
        `these queues of ${to} have such a short x-expires that they can expire with their messages if the run pauses while ${to} is closed`,
        'Let their consumers empty them.',
      ),
    ]),
    ...about(
      'warning',
      leased.filter((queue) => !isEnding(queue)),
      `these queues of ${to} expire with their messages if the run pauses, or their clients stay away, for longer than their x-expires`,
    ),
    ...about(
      'warning',
      lasting.filter((queue) => queue.messageTtl < likelyOutage(seconds) && !hasDeadLetters(queue)),
      `while ${to} is closed, messages can expire in these queues of ${to}`,
    ),
    ...about(
      'warning',
      queues.filter(isTemporary),
      `closing ${to} deletes these exclusive and auto-delete queues there, and their clients must declare them again`,
    ),
  ];
}

function risks({ options, source, target, moving, seconds, comparison }: MoveSurvey): readonly RunFinding[] {
  const { from, to } = options;
  const level = levelOfMove(options);
  const lasting = moving.filter(({ definition }) => !definition.auto_delete);
  const where = (test: (queue: QueueFacts) => boolean) => lasting.filter(test);
  const soonMs = likelyOutage(seconds);
  const isEnding = (queue: QueueFacts) => queue.type === 'quorum' && queue.expires < soonMs && isFilled(queue);
  const gains = (feature: Parameters<typeof gainsFeature>[2]) => gainsFeature(source.version, target.version, feature);
  return [
    ...about(
      level,
      where(({ counts }) => counts === undefined),
      `these queues on ${from} do not answer`,
      `For the cause: ${commandInCluster(from, 'health')}`,
    ),
    ...liftedBy('message-loss', [
      ...about(
        level,
        where(overflows),
        'disconnecting the consumers requeues their unacknowledged messages, which makes these queues exceed their length limit',
        'Let their consumers shorten them, or raise the limit.',
      ),
      ...about(
        level,
        where(hasFewDeliveries),
        'disconnecting the consumers, and each failed attempt to move, requeues messages. These queues drop or dead-letter such messages at their delivery limit',
        'Raise their delivery-limit to 3 or more.',
      ),
      ...about(
        level,
        where(isEnding),
        `these quorum queues can expire with their messages before a consumer reaches ${to}`,
        'Let their consumers empty them.',
      ),
    ]),
    ...about(
      'warning',
      where((queue) => Number.isFinite(queue.expires) && !outlivesMessages(queue) && !isEnding(queue)),
      'these queues expire with their messages if the run pauses, or their clients stay away, for longer than their x-expires',
    ),
    ...about(
      'warning',
      where((queue) => queue.messageTtl < soonMs && !hasDeadLetters(queue)),
      'messages can reach their TTL during the downtime in these queues',
    ),
    ...about(
      'warning',
      where((queue) => Number.isFinite(queue.messageTtl) && hasDeadLetters(queue)),
      `the TTL of each waiting message starts again on ${to}, so these queues dead-letter their messages late`,
    ),
    ...about(
      'warning',
      gains('message_limit_of_16_mib') ? where((queue) => (bytesIn(queue) ?? 0) > 2 ** 24) : [],
      `by default ${to} refuses messages above 16 MiB, and ${from} only above 128 MiB. These queues hold more than 16 MiB, so one message could exceed that limit and pause the move`,
      `If your messages can be that large, raise max_message_size on ${to} before the move.`,
    ),
    ...federatedEntrances(
      comparison.policiesAfter.policies,
      moving.map(({ name }) => name),
    ),
  ];
}

function leftBehind({ options, source, parameters }: MoveSurvey): readonly RunFinding[] {
  const { vhost, to } = options;
  const isDownstreams = ({ definition }: QueueFacts) => belongsToLink('queues', definition);
  return [
    ...about(
      'warning',
      source.queues.filter(({ type }) => type === 'stream'),
      `the messages and offsets of streams stay behind`,
      'Let their consumers finish first.',
    ),
    ...about(
      'warning',
      source.queues.filter(isTemporary),
      'exclusive and auto-delete queues vanish with their clients, which must declare them again',
    ),
    ...about(
      'warning',
      source.queues.filter(
        (queue) => queue.type !== 'stream' && !isTemporary(queue) && !isCopied(queue) && !isDownstreams(queue),
      ),
      'these queues belong to the server or a plugin, and stay behind with their messages',
    ),
    ...about(
      'warning',
      source.exchanges.filter(({ type }) => type === delayingType),
      'the messages that wait in these delayed-message exchanges are not moved',
      `When their delays have passed, repeat the move to fetch them: ${commandInCluster(options.from, 'move-vhost', [], { vhost, to })}`,
    ),
    ...about(
      'warning',
      linksIn(parameters, vhost),
      'shovels and upstreams are not copied',
      lines(
        `After the move, declare them on ${to} with their new addresses.`,
        linksIn(parameters, vhost).some(({ component }) => component !== 'shovel') &&
          `The upstream of a federated exchange keeps its queue "federation: …" for ${options.from}, which goes on filling. Move its messages, and delete it.`,
      ),
    ),
    ...liftedBy(
      'message-loss',
      about(
        levelOfMove(options),
        source.queues.filter(isDownstreams),
        `these queues of federation links stay behind, so their downstreams miss what is published until the links reach ${to}`,
        'Stop the publishers of their exchanges until the links run again, and let the queues empty first.',
      ),
    ),
    ...about(
      levelOfMove(options),
      parameters.filter((one) => entersWithoutConnection(one, vhost)),
      'the limit max-connections does not apply to shovels with the protocol local, so these would go on running during the move',
      'Delete them before the move, and declare them again afterwards.',
    ),
  ];
}

/** A host in a URI can be a load balancer or an alias, so only some prove that a link uses the source. */
function outsideLinks({ options, ours, parameters, theirParameters, target }: MoveSurvey): readonly RunFinding[] {
  const { vhost, from, to } = options;
  const hosts = [new URL(ours.cluster.api.url).hostname, ...ours.members.map((name) => name.replace(/.*@/, ''))];
  const isLocal = (host: string) => /^(|localhost|127\.0\.0\.1|\[::1\])$/.test(host);
  const isOurs = (host: string) =>
    !isLocal(host) && hosts.some((one) => `${host}.`.startsWith(`${one.toLowerCase()}.`));
  const others = parameters.filter((one) => one.vhost !== vhost);
  const using = (all: readonly Parameter[], cluster: string, test: (host: string) => boolean) =>
    all
      .filter((one) => hostsEntering(one, vhost).some(test))
      .map((one) => ({ name: `${one.name} in ${one.vhost} on ${cluster}` }));
  const certain = [
    ...using(others, from, (host) => isLocal(host) || isOurs(host)),
    ...using(theirParameters, to, isOurs),
  ];
  const named = new Set(certain.map(({ name }) => name));
  const advice = `Once ${to} serves, declare them again with its address. Until then, a shovel whose source is an exchange misses what is published there.`;
  const known = new Set(linksIn(parameters, vhost).map(({ name }) => name));
  return [
    ...liftedBy(
      'stopped-links',
      about(
        levelOfMove(options),
        certain,
        `these shovels and upstreams use ${vhost} on ${from} from outside, and stop when it closes`,
        advice,
      ),
    ),
    ...about(
      'warning',
      using(others, from, () => true).filter(({ name }) => !named.has(name)),
      `these shovels and upstreams use a virtual host ${vhost}, and stop if the host in their URI is a node of ${from}`,
      advice,
    ),
    ...about(
      'warning',
      target.handedOver ? linksIn(theirParameters, vhost).filter(({ name }) => !known.has(name)) : [],
      `${to} keeps shovels and upstreams that ${from} does not have, and they start again when it opens`,
    ),
  ];
}

export const linksIn = (parameters: readonly Parameter[], vhost: string): readonly Parameter[] =>
  parameters.filter((one) => one.vhost === vhost && /^(shovel|federation-upstream)$/.test(one.component ?? ''));
