import { listClientConnections } from '../../api/connections.ts';
import { listNodes } from '../../api/nodes.ts';
import { getGlobalParameter, listParameters } from '../../api/parameters.ts';
import { listQueues } from '../../api/queues.ts';
import { noSuchVhost } from '../../api/refusals.ts';
import { whoAmI } from '../../api/users.ts';
import { joinNames } from '../../checks/finding.ts';
import { toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { openingCommand } from '../../cluster/stored-runs/vhost-moves.ts';
import { fetchBroker } from '../../definitions/import-preview.ts';
import { UsageError } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { visible } from '../../format/visible.ts';
import { messagesText, totalMessages } from '../../queues/message-counts.ts';
import { bytesIn } from '../../queues/rules/room.ts';
import { readRoutes } from '../../queues/rules/routes.ts';
import { definedFields } from '../../run-options/declare.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { clusterLock, readBlockingLock } from '../../runs/lock/lock-kind.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { autoDeleteFindings } from '../../runs/vhosts/auto-delete-queues.ts';
import { allowedBy } from '../../runs/vhosts/findings.ts';
import { readRings, ringVerdicts } from '../../runs/vhosts/hash-rings.ts';
import { sizeText } from '../../runs/vhosts/node-room.ts';
import { commandInCluster } from '../../text/advice.ts';
import { clientVerdicts, disconnectedByPermissions } from './client-checks.ts';
import { compareDefinitions, isMoved } from './compare.ts';
import { definitionVerdicts } from './definition-checks.ts';
import { type Definitions, readDefinitions, withRecord } from './definitions.ts';
import { clusterVerdicts, linksIn, type MoveSurvey, messageVerdicts, type SideSurvey } from './move-checks.ts';
import { moveOptionsOf, type OpenCluster, type VhostMovePlan } from './options.ts';
import { isStillClosed, readRecords } from './record.ts';
import { recordSizeVerdicts } from './record-size.ts';
import { refusedLimitVerdicts } from './retries.ts';
import { lanes } from './side.ts';
import { targetVerdicts } from './target-checks.ts';
import { withheldFindings } from './withheld.ts';

/** Reads both clusters, and judges the move. Throws UsageError if they are one, and DataError without the virtual host. */
export async function planMove(
  cluster: Cluster,
  openCluster: OpenCluster,
  runOptions: VhostMovePlan['options'],
  signal: AbortSignal | undefined,
): Promise<PlanResult<VhostMovePlan>> {
  const options = moveOptionsOf(runOptions);
  const { vhost, from, to, definitionsOnly } = options;
  const other = await openCluster(to);
  const [ours, theirs] = await Promise.all([surveySide(cluster, from, vhost), surveySide(other, to, vhost)]);
  if (ours.fingerprint === theirs.fingerprint)
    throw new UsageError(`${cluster.name} and ${to} are the same cluster`, {
      hint: 'Name the source with -C, and the target with --to.',
    });
  const source = withRecord(ours.definitions, ours.record, theirs.members);
  const target = withRecord(await withStreamCounts(other, vhost, theirs.definitions), theirs.record, ours.members);
  if (source.vhost === undefined) throw noSuchVhost(vhost)();
  const broker = await fetchBroker(other.api, target.version);
  const comparison = compareDefinitions(source, target, broker);
  const moving = source.queues.filter((queue) => isMoved(queue, broker));
  const messages = totalMessages(moving.map(({ counts }) => ({ messages: counts?.messages })));
  const bytes = totalMessages(moving.map((queue) => ({ messages: bytesIn(queue) })));
  const filled = moving.filter(({ counts }) => counts?.messages !== 0).length;
  const seconds =
    2 +
    (messages ?? 0) / 4000 +
    (bytes ?? 0) / 20e6 +
    (ours.roundTrip + theirs.roundTrip) * (15 + (5 * filled) / lanes);
  const [parameters, theirParameters] = await Promise.all([listParameters(cluster.api), listParameters(other.api)]);
  const linked = new Set(linksIn(theirParameters, vhost).map(({ name }) => name));
  const links =
    joinNames(linksIn(parameters, vhost).flatMap(({ name = '' }) => (linked.has(name) ? [] : name))) || undefined;
  const judged = { options, source, target, comparison, login: await whoAmI(other.api) };
  const survey: MoveSurvey = { ...judged, parameters, theirParameters, ours, theirs, moving, bytes, seconds };
  const isRest = ours.record?.opened === true && !definitionsOnly;
  const held = await readBlockingLock(other, clusterLock);
  const withheld = await withheldFindings(cluster.api, options, moving, signal);
  const verdicts: Verdict[] = [
    ...(held ? [{ check: 'lock', level: 'blocker', problem: `on ${to}, ${lockedBy(held).message}` } as const] : []),
    ...standingVerdicts(survey, isRest),
    ...(await clusterVerdicts(survey, signal)),
    ...(await recordSizeVerdicts(survey)),
    ...(isRest ? [] : [...definitionVerdicts(survey), ...(await targetVerdicts(other.api, survey, true))]),
    ...(isRest ? [] : [...(await clientVerdicts(survey)), ...(await ringsOf(survey))]),
    ...(isRest ? [] : await refusedLimitVerdicts(cluster.api, comparison.retries)),
    ...(isRest ? toVerdicts('left-behind', withheld, '') : messageVerdicts(survey, withheld)),
    ...(isRest || definitionsOnly ? [] : await autoDeleteVerdicts(survey)),
    ...(definitionsOnly || (isRest && messages !== 0)
      ? disconnectedByPermissions(survey, await listClientConnections(other.api))
      : []),
  ];
  const whole: ClusterState[] = ['copy-definitions', 'lock-out', 'move', 'let-in', 'last-messages'];
  const isDone = messages === 0 && ours.record?.ended === true && theirs.record === undefined;
  const unmoved = source.queues.filter(
    (queue) =>
      !isMoved(queue, broker) &&
      !queue.definition.exclusive &&
      (queue.type === 'stream' || queue.counts?.messages !== 0),
  );
  const staying = joinNames(unmoved.map(({ name }) => name)) || undefined;
  const outageSeconds = isRest || definitionsOnly || messages === undefined ? undefined : Math.ceil(seconds);
  const plan: VhostMovePlan = {
    cluster: cluster.name,
    options: runOptions,
    nodes: [],
    members: ours.members,
    toDo: definitionsOnly ? ['copy-definitions'] : !isRest ? whole : isDone ? [] : ['last-messages'],
    vhostMove: {
      targetMembers: theirs.members,
      queues: comparison.queues.length,
      isRest,
      ...definedFields({ messages, bytes, outageSeconds, staying, links }),
    },
    details: details(survey, isRest, messages),
  };
  return { plan, verdicts: verdicts.map(allowedBy(runOptions.overrides)) };
}

/** The move disconnects the clients of both sides. */
async function autoDeleteVerdicts({ options, ours, theirs, source, target }: MoveSurvey): Promise<readonly Verdict[]> {
  const find = ({ cluster, name }: SideSurvey, { queues }: Definitions) =>
    queues.some(({ definition }) => definition.auto_delete) ? autoDeleteFindings(cluster.api, options.vhost, name) : [];
  return toVerdicts('auto-delete', (await Promise.all([find(ours, source), find(theirs, target)])).flat(), '');
}

async function surveySide(cluster: Cluster, name: string, vhost: string) {
  const { api } = cluster;
  const [nodes, definitions] = await Promise.all([
    listNodes(api),
    readDefinitions(cluster, vhost, { withSizes: true, withHashes: true }),
  ]);
  const asked = performance.now();
  const id = await getGlobalParameter(api, 'internal_cluster_id');
  const roundTrip = (performance.now() - asked) / 1000;
  const members = nodes.map((node) => node.name ?? '').toSorted();
  const found = (await readRecords(api, members)).find((one) => one.vhost === vhost);
  const record = found && (await isStillClosed(api, found)) ? found : undefined;
  // An import can copy the id. The run has a better proof, which needs a write.
  const fingerprint = JSON.stringify([id, members, nodes.map(({ os_pid }) => os_pid).toSorted()]);
  const side: SideSurvey = { cluster, name, nodes, members, record, withRest: found?.hasRest && found };
  return { ...side, definitions, roundTrip, fingerprint };
}

/** Only the statistics count the messages of a stream, some seconds late. */
async function withStreamCounts({ api }: Cluster, vhost: string, read: Definitions): Promise<Definitions> {
  if (!read.queues.some(({ type }) => type === 'stream')) return read;
  const sampled = new Map(
    (await listQueues(api, vhost, ['name', 'messages', 'consumers'])).map((one) => [one.name, one.messages]),
  );
  const queues = read.queues.map((queue) => {
    const messages = queue.type === 'stream' ? sampled.get(queue.name) : undefined;
    return typeof messages === 'number' ? { ...queue, counts: { messages, ready: messages } } : queue;
  });
  return { ...read, queues };
}

/** Only a virtual host that serves can move, or the rest of one that has moved to this target. */
function standingVerdicts({ options, ours, theirs, source, target }: MoveSurvey, isRest: boolean): readonly Verdict[] {
  const { vhost, from, to, definitionsOnly } = options;
  const blocker = (problem: string, advice: string) => [
    { check: 'source', level: 'blocker', problem, advice } as const,
  ];
  const { record } = ours;
  if (record === undefined && source.limits['max-connections'] !== 0) return [];
  const goesOn = record?.role === 'source' && record.peers.some((one) => theirs.members.includes(one));
  const isTargetAway = isRest && (theirs.record?.ended || !target.vhost);
  if (goesOn && !definitionsOnly && !isTargetAway) return [];
  if (record?.opened && !isTargetAway)
    return blocker(
      `${vhost} has moved from ${from} to ${record.to}, so its definitions here may be outdated`,
      `Take it from there: ${commandInCluster(record.to, 'move-vhost', ['plan'], { vhost, to: goesOn ? from : to })}`,
    );
  return blocker(
    `${vhost} refuses all connections on ${from}`,
    `If it should serve there: ${openingCommand(from, vhost, source.limits)}`,
  );
}

async function ringsOf({ options: { vhost, definitionsOnly }, ours }: MoveSurvey): Promise<readonly Verdict[]> {
  const routes = await readRoutes(ours.cluster.api, vhost);
  const rings = await readRings(ours.cluster, routes, { vhost, into: vhost, queues: [] });
  return ringVerdicts(vhost, rings, definitionsOnly ? ['moved-keys'] : []);
}

function details(survey: MoveSurvey, isRest: boolean, messages: number | undefined): readonly string[] {
  const { options, ours, theirs, comparison, bytes, seconds } = survey;
  const { missing } = comparison;
  const side = ({ name, members }: SideSurvey, version: string) =>
    `${name} (${version}, ${counted(members.length, 'node')})`;
  const policies = missing.policies.length + missing.operatorPolicies.length;
  const copied = [
    ...[counted(missing.queues.length, 'queue'), counted(missing.exchanges.length, 'exchange')],
    ...[counted(missing.bindings.length, 'binding'), `${policies} ${policies === 1 ? 'policy' : 'policies'}`],
    ...[counted(missing.users.length, 'user'), counted(missing.permissions.length, 'permission')],
  ];
  const amount = `${messages ? 'about ' : ''}${messagesText(messages)}${bytes ? `, ${sizeText(bytes)}` : ''}`;
  const outage =
    messages === undefined
      ? 'unknown'
      : `about ${duration(Math.ceil(seconds))}, plus the time that you need to switch the applications`;
  return [
    `  virtual host  ${visible(options.vhost)}`,
    `  from          ${side(ours, survey.source.version)}`,
    `  to            ${side(theirs, survey.target.version)}`,
    ...(isRest ? [] : [`  to copy       ${copied.join(', ')}`]),
    ...(options.definitionsOnly ? [] : [`  to move       ${amount}`, `  downtime      ${isRest ? 'none' : outage}`]),
  ];
}
