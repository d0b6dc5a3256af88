import { listNodes } from '../../api/nodes.ts';
import { getCurrentUser } from '../../api/users.ts';
import { checkVhost } from '../../api/vhosts.ts';
import { systemClock } from '../../async/clock.ts';
import { allInOrder } from '../../async/side-by-side.ts';
import { notChecked, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { isLowLimit, raiseLimitAdvice } from '../../queues/rules/delivery-limit.ts';
import { countLastDeliveries } from '../../queues/rules/last-delivery.ts';
import { type QueueFacts, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { bytesIn } from '../../queues/rules/room.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { missingPlugin } from '../../runs/migration/plan/cluster-checks.ts';
import { readSettings } from '../../runs/migration/plan/survey.ts';
import { amqp10Lines, checkRetries, entranceLines } from '../../runs/steps/moved-messages.ts';
import { noteAbsent } from '../../runs/steps/one-side.ts';
import { prefetchFor } from '../../runs/steps/shovels.ts';
import { allowedBy } from '../../runs/vhosts/findings.ts';
import { oversizedFindings, sampleBacklogs } from '../../runs/vhosts/oversized-messages.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import {
  alarmText,
  blocker,
  checkCycle,
  checkLifetime,
  checkMirrors,
  checkPermissions,
  checkProtocols,
  checkQueue,
  checkRoom,
  checkTarget,
  checkWithheld,
  missingQueue,
  type Planned,
  riskOfLoss,
} from './checks.ts';
import { moveOptionsOf } from './move-run.ts';
import type { MoveOptions } from './options.ts';
import { planOrigins } from './origin-plan.ts';
import { findShovelApi, refusalsCost } from './shovel-node.ts';

/** Counts the messages and checks the queues. Throws API errors, and DataError if the virtual host does not exist. */
export async function planMove(
  cluster: Cluster,
  { members }: RunNodes,
  options: RunOptions,
  signal?: AbortSignal,
  showProgress?: (line: string) => void,
  isUnconfirmed = false,
): Promise<PlanResult> {
  const { api } = cluster;
  const { vhost, to, filter } = moveOptionsOf(options);
  await checkVhost(api, vhost);
  // The next step needs the version, which the cluster remembers.
  const [alarm, permissions] = await allInOrder([alarmText(api), checkPermissions(api, vhost), cluster.version()]);
  const alarms = alarm === undefined ? [] : [blocker(`${alarm}\nFor the remedy: ${commandToType('health')}`)];
  const count = async (): Promise<Planned> => {
    if (permissions.length > 0) return { verdicts: [] };
    return to === undefined || filter
      ? planOrigins(cluster, options, signal, showProgress, isUnconfirmed)
      : planShovels(cluster, options, to);
  };
  const [{ verdicts, ...work }, absent] = await allInOrder([count(), noteAbsent(api)]);
  return {
    plan: {
      cluster: cluster.name,
      options,
      members: members.map(({ name }) => name),
      nodes: [],
      ...work,
      ...absent,
      toDo: work.move?.messages ? ['move', 'clean-up'] : [],
    },
    verdicts: [
      ...toVerdicts('permissions', permissions, ''),
      ...toVerdicts('alarms', alarms, 'no alarm blocks publishers'),
      ...verdicts,
    ],
  };
}

async function planShovels(cluster: Cluster, options: RunOptions, to: string): Promise<Planned> {
  const wanted = moveOptionsOf(options);
  const { vhost, limit = Number.POSITIVE_INFINITY } = wanted;
  const names = [wanted.source, to];
  const read = () => readQueueFacts(cluster, vhost, names, { withSizes: true });
  let [queues, nodes] = await allInOrder([read(), visibleNodes(cluster)]);
  if (queues.size === 2 && mayLackMessages(queues.get(wanted.source), wanted)) {
    await systemClock.sleep(quorumCountLagMs);
    queues = await read();
  }
  const [source, target] = names.map((name) => queues.get(name));
  const absent = names.filter((name) => !queues.has(name));
  const problems = [
    ...(await Promise.all(absent.map((name) => missingQueue(cluster.api, vhost, name)))),
    ...[...queues.values()].flatMap(checkQueue),
  ];
  if (problems.length > 0 || !source?.counts || !target?.counts)
    return { verdicts: toVerdicts('queues', problems, '') };

  const messages = Math.min(limit, source.counts.ready);
  const allBytes = bytesIn(source);
  const meanBytes = allBytes === undefined ? undefined : Math.ceil(allBytes / source.counts.messages) || 1;
  // The messages at the head may be the largest. That harms only a queue that drops.
  const bytes = target.refuses && meanBytes ? Math.min(allBytes ?? 0, meanBytes * messages) : allBytes;
  const { rabbitmq } = await cluster.version();
  const isExposed = messages > 0 && refusalsCost(source, target, rabbitmq);
  const [withheld, deliveries, shovelNode, plugin, user, sizes, retries, protocols] = await allInOrder([
    checkWithheld(cluster.api, vhost, source),
    messages > 0 ? checkDeliveryLimit(cluster, options, source, messages) : [],
    isExposed ? checkShovelNode(cluster, vhost, source, target) : [],
    checkPlugin(cluster, nodes),
    checkShovelUser(cluster, rabbitmq),
    messages > 0 ? checkMessageSize(cluster, vhost, nodes, source) : [],
    messages > 0 ? checkRetries(cluster.api, vhost, [to]) : [],
    messages > 0 ? checkProtocols(cluster, options, vhost) : [],
  ]);
  return {
    move: { messages, targets: [{ queue: to, messages }], ...(meanBytes !== undefined && { meanBytes }) },
    details: [
      `In vhost "${vhost}":`,
      `  from ${source.name} (${source.type}, ${counted(source.counts.ready, 'ready message')})`,
      `  to   ${target.name} (${target.type}, ${counted(target.counts.messages, 'message')})`,
      `Temporary shovels move ${counted(messages, 'message')}, up to ${prefetchFor(meanBytes)} at a time.`,
      ...(messages > 0 ? [...entranceLines([to]), ...amqp10Lines(rabbitmq)] : []),
    ],
    verdicts: [
      ...toVerdicts(
        'queues',
        checkPair(source, target, nodes?.length !== 1 && hasFeature(rabbitmq, 'bindings_lost_with_node')),
        'both queues answer',
      ),
      ...toVerdicts('left-behind', withheld, ''),
      ...toVerdicts('expiry', [...checkLifetime(target), ...checkCycle(options, target, rabbitmq)], ''),
      ...toVerdicts('mirrors', messages > 0 ? checkMirrors(options, source, target) : [], ''),
      ...toVerdicts('room', checkRoom(options, target, { messages, bytes }), `queue ${to} has room`),
      ...toVerdicts('delivery-limit', deliveries, ''),
      ...toVerdicts('delivery-limit', shovelNode, ''),
      ...toVerdicts('plugins', plugin, 'rabbitmq_shovel is enabled'),
      ...toVerdicts('permissions', user, ''),
      ...toVerdicts('message-size', sizes, '').map(allowedBy(options.overrides)),
      ...toVerdicts('retries', retries, ''),
      ...toVerdicts('protocols', protocols, ''),
    ],
  };
}

/** Undefined without the tag monitoring. */
async function visibleNodes({ api }: Cluster) {
  try {
    return await listNodes(api, ['name', 'running', 'enabled_plugins', 'applications']);
  } catch (error) {
    if (!(error instanceof NotPermitted)) throw error;
    return undefined;
  }
}

async function checkPlugin(
  cluster: Cluster,
  nodes: Awaited<ReturnType<typeof visibleNodes>>,
): Promise<readonly RunFinding[]> {
  if (nodes === undefined)
    return [notChecked('the user needs the tag monitoring to see whether rabbitmq_shovel is enabled')];
  if (missingPlugin({ nodes, settings: [] }, 'rabbitmq_shovel').length === 0) return [];
  // The statistics lack a plugin that was just enabled.
  return missingPlugin({ nodes, settings: await readSettings(cluster, nodes) }, 'rabbitmq_shovel');
}

/** The shovels connect inside the node, without a password. */
async function checkShovelUser({ api }: Cluster, version: string): Promise<readonly RunFinding[]> {
  if (!hasFeature(version, 'direct_uris_only_for_administrators')) return [];
  const { name, tags } = await getCurrentUser(api);
  if (tags.includes('administrator')) return [];
  const problem = `RabbitMQ ${version} lets only administrators start the temporary shovels of a move, and user ${name} lacks the tag administrator`;
  return [blocker(problem, 'Log in as an administrator with --username, or use dump-messages and load-messages.')];
}

async function checkMessageSize(
  cluster: Cluster,
  vhost: string,
  nodes: Awaited<ReturnType<typeof visibleNodes>>,
  source: QueueFacts,
): Promise<readonly RunFinding[]> {
  const { rabbitmq } = await cluster.version();
  if (!hasFeature(rabbitmq, 'shovels_drop_oversized_messages')) return [];
  const settings = nodes === undefined ? [] : await readSettings(cluster, nodes);
  const { name, counts, sample } = source;
  const backlogs =
    sample && counts?.messages !== 0
      ? [{ name, ...sample }]
      : await sampleBacklogs(cluster.api, vhost, [{ name, ...(counts && { messages: counts.messages }) }]);
  return oversizedFindings(rabbitmq, settings, backlogs);
}

/** The count of a quorum queue lacks the messages of the last seconds. */
const mayLackMessages = (source: QueueFacts | undefined, { limit = Number.POSITIVE_INFINITY }: MoveOptions): boolean =>
  source?.type === 'quorum' && (source.counts?.ready ?? 0) < limit;

function checkPair(source: QueueFacts, target: QueueFacts, mayLoseBinding: boolean): readonly RunFinding[] {
  return [
    source.definition.auto_delete &&
      blocker(
        `queue ${source.name} is auto-delete, so the broker would delete it with its messages after the first batch`,
      ),
    hasSingleConsumer(source.definition) &&
      Boolean(source.sample?.consumers) &&
      blocker(
        `queue ${source.name} delivers only to its single active consumer`,
        'Stop its consumers, wait a few seconds for the management statistics, and try again.',
      ),
    ...checkTarget(source, target, mayLoseBinding),
  ].flatMap((found) => found || []);
}

async function checkShovelNode(
  cluster: Cluster,
  vhost: string,
  source: QueueFacts,
  target: QueueFacts,
): Promise<readonly RunFinding[]> {
  if ((await findShovelApi(cluster, vhost, source, target)) !== undefined) return [];
  const problem = `the shovels may run on the node of queue ${target.name}. If it fails, the last messages of queue ${source.name} can pass its delivery limit of ${source.deliveryLimit}`;
  const advice =
    'Select another node with -n, as a user with the tag monitoring, so that the shovels run there. Or raise the delivery-limit of the source.';
  return [{ level: 'warning', problem, advice }];
}

/** A shovel fetches beyond its count, and returns those messages when it ends. A refused batch returns twice more. */
async function checkDeliveryLimit(
  cluster: Cluster,
  options: RunOptions,
  source: QueueFacts,
  messages: number,
): Promise<readonly RunFinding[]> {
  const { name, deliveryLimit: limit, counts, definition } = source;
  if (!isLowLimit(limit)) return [];
  const problem = `queue ${name} has a delivery limit of ${limit}, and each batch also counts as one delivery for as many of the messages that follow it`;
  if (limit < 3)
    return [riskOfLoss(options, problem, 'The queue could drop those messages. Raise its delivery-limit first.')];
  if (messages >= (counts?.ready ?? 0) && messages <= prefetchFor(undefined)) return [];
  const { vhost } = moveOptionsOf(options);
  const { rabbitmq } = await cluster.version();
  const countsNacks = hasFeature(rabbitmq, 'requeue_counts_as_delivery');
  const count = messages + prefetchFor(undefined);
  const spent = await countLastDeliveries(cluster, { vhost, queue: name, count, limit, definition, countsNacks });
  if (spent === undefined)
    return [
      { level: 'warning', problem: `${problem}. The queue drops or dead-letters a message that passes the limit` },
    ];
  const loss = `${problem}. The queue could drop or dead-letter ${counted(spent, 'message')} on the last delivery`;
  return spent === 0 ? [] : [riskOfLoss(options, loss, raiseLimitAdvice(vhost, source, rabbitmq))];
}
