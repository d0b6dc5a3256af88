import { listNodes } from '../../api/nodes.ts';
import { joinNames, type Wording } from '../../checks/finding.ts';
import { notChecked, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import { listAllCopies, type QueueCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { type NodeFacts, ownMembers } from '../../diagnosis/facts.ts';
import { asUnknown, Defect } from '../../errors.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { brokenNodeBacklog } from './backlog.ts';
import { checkGone, goneBlockers } from './gone-nodes.ts';
import { asideText, type DataContents, readDataContents } from './node-data.ts';
import type { RepairPlan } from './options.ts';
import { canBeManaged, nodePlan, noSurvey, obstacles } from './plan.ts';
import { findToolLockout } from './shut-out.ts';
import { neverReturn, stopAgents } from './texts.ts';

/** Plans a cluster of one. The survivor may run, wait for the others, or be stopped. */
export async function planSurvivor(
  cluster: Cluster,
  { members: [member] }: RunNodes,
  options: RunOptions,
): Promise<PlanResult<RepairPlan>> {
  if (member === undefined) throw new Defect('repair-node has no node');
  const { name } = member;
  const { gone = [] } = options;
  const [{ survivor, facts, canAsk, answering }, data, installed] = await Promise.all([
    checkGone(cluster, member, gone),
    readDataContents(member),
    member.packages.installed(),
  ]);
  const queues = survivor.view && (await listAllCopies(member).catch(asUnknown));
  const isDone =
    ownMembers(survivor).join() === name && queues?.every(({ members }) => members.join() === name) === true;
  const plan = { cluster: cluster.name, options, members: [name], nodes: [nodePlan(name, isDone)] };
  if (isDone) return { plan, verdicts: [] };
  const rows = survivor.view && (await listNodes(member.node.api, ['name', 'disk_free_limit']).catch(asUnknown));
  const freeLimit = rows?.find((row) => row.name === name)?.disk_free_limit ?? defaultFreeLimit;
  const keepsCookie = options.overrides.includes('old-cookie');
  const { outside } = data;
  const copyIn = outside && data.size + freeLimit < outside.free ? outside.directory : undefined;
  const copyFindings = copyIn
    ? obstacles({ ...data, free: outside?.free ?? 0 }, freeLimit)
    : [...obstacles(data, freeLimit), ...(keepsCookie ? [] : exposedCopy(data))];
  const blockers = goneBlockers(survivor, facts, gone, answering);
  const verdicts = await preflight(noSurvey, options, {
    gone: () =>
      toVerdicts('gone', canAsk ? blockers : [...blockers, notChecked(unasked, name)], 'no other member answers'),
    survivor: () => toVerdicts('survivor', survivorBlockers(survivor, installed?.rabbitmq), 'it can run alone'),
    broker: canBeManaged(member),
    'data-directory': () => toVerdicts('data-directory', copyFindings, 'the data can be copied'),
    cookie: async () =>
      toVerdicts(
        'cookie',
        cookieBlockers(survivor, data, keepsCookie, keepsCookie ? undefined : await findToolLockout(member)),
        'a new Erlang cookie can shut the lost nodes out',
      ),
    'only-copy': () =>
      toVerdicts('only-copy', lostQueues(queues, name, installed?.rabbitmq), 'every queue has a copy on the node'),
    backlog: brokenNodeBacklog(member),
    'lost-majority': () => toVerdicts('lost-majority', [consent(name, gone, keepsCookie)], ''),
  });
  const details = [
    `Gone for good: ${gone.join(', ')}.`,
    ...facts.flatMap(({ unseen }) => (unseen === undefined ? [] : `  ${unseen}`)),
    `Its data in ${data.directory} is copied to ${asideText(data.directory, copyIn)}.`,
  ];
  return { plan: { ...plan, details, ...(copyIn && { copyIn }) }, verdicts };
}

const unasked =
  'whether the node can reach the other members, because it is down. The run checks that while the node boots';

/** RabbitMQ's default of disk_free_limit, in bytes. */
const defaultFreeLimit = 50e6;

function survivorBlockers({ name, machine, unseen }: NodeFacts, version: string | undefined): readonly RunFinding[] {
  const blocker = (problem: string, advice?: string) => [
    { level: 'blocker', node: name, problem, separator: '. ', advice } as const,
  ];
  if (machine === undefined) return blocker(`its machine cannot be checked: ${unseen}`);
  if (machine.damaged !== undefined)
    return blocker(
      'its last boot found its own Raft data damaged',
      'Restore a backup. If you have already done so, start the node once',
    );
  if (version && hasFeature(version, 'repair_of_lost_majority')) return [];
  return blocker(
    `--gone needs RabbitMQ 3.13 or later, and its version is ${version || 'unknown'}`,
    'See "A lost majority" in docs/troubleshooting.md',
  );
}

function exposedCopy({ directory, outside }: DataContents): readonly RunFinding[] {
  const [above] = /^.*?(?=\/mnesia\/)/.exec(directory) ?? [];
  if (above === undefined) return [];
  const reason = outside ? 'has no room for it' : 'is not writable for the user rabbitmq';
  const problem = `the copy stays in ${above}/mnesia, which Puppet deletes after a change of the cookie, because ${above} ${reason}`;
  const advice = 'Move the copy elsewhere after the repair';
  return [{ level: 'warning', problem, separator: '. ', advice }];
}

/** A new cookie file must take effect, and must cut off neither another broker nor the node tool. */
function cookieBlockers(
  { name, machine }: NodeFacts,
  data: DataContents,
  keepsCookie: boolean,
  toolLockout: Wording | undefined,
): readonly RunFinding[] {
  const others = machine?.others ?? [];
  const setting = '-setcookie or RABBITMQ_ERLANG_COOKIE sets it';
  const reasons: Wording[] = [
    ...(data.setsCookie
      ? [{ problem: setting, separator: '. ', advice: 'Remove that setting, and stop the node' }]
      : []),
    ...(others.length > 0
      ? [{ problem: `other brokers on its machine may read the same file: ${others.join(', ')}` }]
      : []),
    ...(toolLockout === undefined ? [] : [toolLockout]),
  ].map((reason) => ({ ...reason, problem: `its Erlang cookie cannot be replaced, because ${reason.problem}` }));
  if (reasons.length === 0 && keepsCookie) reasons.push({ problem: 'it keeps its Erlang cookie' });
  return reasons.map((reason) => ({ level: 'blocker', node: name, ...reason, override: 'old-cookie' }));
}

function lostQueues(queues: readonly QueueCopies[] | undefined, node: string, version = ''): readonly RunFinding[] {
  const mirrors = hasFeature(version, 'mirrored_queues')
    ? '. A mirror that was not promoted is no copy: see "A lost majority" in docs/troubleshooting.md'
    : '';
  if (queues === undefined)
    return [
      notChecked(
        `the node does not list its queues. The run names those that it lacks, and deletes them only with --allow-queue-loss${mirrors}`,
      ),
    ];
  const lost = queues.filter(({ members }) => !members.includes(node));
  if (lost.length === 0) return [];
  const names = joinNames(lost.map((queue) => `${queueTitle(queue)} (${queue.type})`));
  const problem = `these queues have no copy on ${node}, and are deleted with their bindings: ${names}`;
  return [{ level: 'blocker', problem, override: 'queue-loss' }];
}

const consent = (node: string, gone: readonly string[], keepsCookie: boolean): RunFinding => ({
  level: 'blocker',
  override: 'lost-majority',
  problem: `whatever had not reached ${node} will be missing: messages, even confirmed ones, and changes of definitions\nMessages that were acknowledged may be delivered again.`,
  advice: lines(
    'A node that does not answer may still run behind a broken network: make sure that it does not.',
    neverReturn(gone),
    !keepsCookie && stopAgents(node),
  ),
});
