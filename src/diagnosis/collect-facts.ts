import { path } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import { expectList } from '../api/shapes.ts';
import { latestInLog, reasonInLog } from '../checks/facts/boot-failures.ts';
import { explainFailedBoot } from '../checks/facts/failed-boot.ts';
import { silenceOfMachine } from '../checks/facts/silent-nodes.ts';
import { explainContainer } from '../checks/machine/container.ts';
import { readLogTail } from '../checks/machine/machine-inspection.ts';
import { staleNameIn } from '../checks/machine/own-name.ts';
import { readClusterId } from '../checks/nodes/cluster-id.ts';
import { readStoppedMachine } from '../checks/survey/stopped-machine.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { addressOfCluster, nodesBehind } from '../cluster/load-balancer.ts';
import { machineLockOf } from '../cluster/stored-runs/lock-record.ts';
import { isFullName } from '../config/addresses.ts';
import { CheckFailed, CliError, Interrupted, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { nodeBroker } from '../machines/broker/broker-service.ts';
import { SilentMachine } from '../ssh/connect-failures.ts';
import { script } from '../ssh/script.ts';
import { runAsOwner } from '../ssh/sudo.ts';
import { damagedDataIn } from './damaged-data.ts';
import {
  type ClusterView,
  isMajority,
  type MachineFacts,
  type NodeFacts,
  ownMembers,
  type RuntimeFacts,
} from './facts.ts';

/** A node's answer to `GET /api/nodes`, or the error in its place. */
export interface HttpAnswer {
  readonly view?: readonly ClusterNode[] | undefined;
  readonly problem?: CliError | undefined;
  readonly isMissed?: boolean;
}

export interface Sources {
  /** True if SSH must not be used. */
  readonly apiOnly?: boolean;
  /** The answers that the caller already has, by node. */
  readonly answers?: ReadonlyMap<string, HttpAnswer>;
}

/**
 * Collects the facts about these nodes, the configured nodes, and every node that one of them counts as a member.
 * Changes nothing. A source that fails leaves its part absent; only an interruption or a bug throws.
 */
export async function collectFacts(
  cluster: Cluster,
  names: readonly string[],
  sources: Sources = {},
): Promise<readonly NodeFacts[]> {
  const found: NodeFacts[] = [];
  const balancer = await balancerUrl(cluster);
  let wanted = [...names, ...cluster.nodes.map(({ name }) => name), ...(cluster.listedNames ?? [])];
  // A node that is known only by its address names the members, but has no name of its own yet.
  if (!cluster.nodes.every(({ name }) => isFullName(name)))
    wanted.push(...((await cluster.members().catch(noAnswer)) ?? []).map(({ name }) => name));
  for (;;) {
    const unasked = [...new Set(wanted)].filter((name) => isFullName(name) && !found.some((one) => one.name === name));
    if (unasked.length === 0) return found.toSorted((one, other) => (one.name < other.name ? -1 : 1));
    const nodes = await cluster.named(unasked);
    found.push(...(await Promise.all(nodes.map((node) => factsOf(node, sources, balancer)))));
    wanted = found.flatMap(ownMembers).filter((name) => !unasked.includes(name));
  }
}

/** Like `collectFacts`, but returns none and asks no machine if each node sees all of them running, without a partition. */
export async function factsUnlessSound(
  cluster: Cluster,
  nodes: readonly Node[],
  { apiOnly = false, answers: given }: Sources,
): Promise<readonly NodeFacts[]> {
  const ask = async (node: Node) => [node.name, given?.get(node.name) ?? (await askHttp(node))] as const;
  const answers = new Map(await Promise.all(nodes.map(ask)));
  const names = [...answers.keys()].toSorted();
  const isSound = [...answers].every(([name, { view = [] }]) => {
    const { running, partitions = [] } = viewIn(name, view);
    return running.join() === names.join() && partitions.length === 0;
  });
  return isSound ? [] : collectFacts(cluster, names, { apiOnly, answers });
}

/** Behind a load balancer, a view may come from any node. */
async function balancerUrl(cluster: Cluster): Promise<string | undefined> {
  const address = addressOfCluster(cluster);
  const behind = address && (await nodesBehind(address).catch(noAnswer));
  return (behind?.size ?? 0) > 1 ? address?.url : undefined;
}

async function factsOf(node: Node, { apiOnly = false, answers }: Sources, balancer?: string): Promise<NodeFacts> {
  const { name } = node;
  const { container } = node.host;
  const [answer, machine] = await Promise.all([
    balancer !== undefined && node.address.url === balancer
      ? ({} as HttpAnswer)
      : (answers?.get(name) ?? askHttp(node)),
    apiOnly
      ? undefined
      : ((await silenceOfMachine(node, answers?.get(name) ?? {}, 3000)) ?? readMachine(node).catch(asProblem)),
  ]);
  const answered = answer.view && viewIn(name, answer.view);
  const view = answered?.running.includes(name) ? answered : undefined;
  const overHttp = {
    name,
    ...(view && { view }),
    ...(answer.problem instanceof NotPermitted && { refusesLogin: true as const }),
  };
  if (machine === undefined) return { ...overHttp, unseen: `--api-only forbids ${container ? 'exec' : 'SSH'}` };
  const isSound = view !== undefined && isMajority(view.running.length, view.members) && !view.partitions?.length;
  const isUnreachable = machine instanceof Unavailable || machine instanceof TimedOut;
  // sudo may allow the node tools and nothing else.
  const mayAnswer = machine instanceof CliError ? !isUnreachable : machine.hasProcess || machine.service === 'unknown';
  const runtime = mayAnswer && !isSound ? await askRuntime(node).catch(noAnswer) : undefined;
  const mayBeDead = container !== undefined && view === undefined && runtime === undefined;
  const dead = mayBeDead ? await explainContainer(container).catch(noAnswer) : undefined;
  if (dead !== undefined) return { ...overHttp, dead, unseen: dead.problem };
  const mayStray = view !== undefined && !(machine instanceof CliError) && machine.data?.khepri === true;
  const clusterId = mayStray ? await readClusterId(node.api) : undefined;
  return {
    ...overHttp,
    ...(clusterId !== undefined && { clusterId }),
    ...(machine instanceof CliError ? { unseen: machine.message } : { machine }),
    ...(machine instanceof SilentMachine && { isSilent: true }),
    ...(runtime && { runtime }),
  };
}

/** Asks a node for its view. A node that waits for a lost peer counts as silent after `deadline` ms. */
export async function askHttp({ api }: Node, deadline = 15_000): Promise<HttpAnswer> {
  try {
    const options = { query: { columns: 'name,running,partitions' }, deadline };
    return { view: expectList<ClusterNode>(api, await api.request('GET', path`nodes`, options)) };
  } catch (error) {
    return { problem: asProblem(error) };
  }
}

/** Converts a node's answer to `GET /api/nodes`. */
function viewIn(node: string, rows: readonly ClusterNode[]): ClusterView {
  const namesOf = (some: readonly ClusterNode[]) => some.flatMap(({ name }) => name ?? []).toSorted();
  const partitions = rows.find(({ name }) => name === node)?.partitions?.toSorted();
  const running = namesOf(rows.filter((row) => row.running === true));
  return { members: namesOf(rows), running, ...(partitions && { partitions }) };
}

const identityScript = script('diagnosis/scripts/identity.sh');

async function readMachine(node: Node): Promise<MachineFacts> {
  const { name, host } = node;
  const probe = await nodeBroker(host, name).probe();
  const [stopped, log, identity] = await Promise.all([
    readStoppedMachine({ name, node }),
    readLogTail(node),
    runAsOwner(host, ['sh', '-c', identityScript, 'rabbitctl', name], { deadline: 60_000 }),
  ]);
  const all = (key: string) =>
    [...identity.stdout.matchAll(new RegExp(`^${key} (.+)$`, 'gm'))].map(([, value = '']) => value);
  const [directory] = all('directory');
  if (identity.code !== 0 || directory === undefined)
    throw new CheckFailed(`the data of ${name} could not be checked: ${identity.stderr.trim()}`, { node: name });
  const { members, ranWith, khepri } = stopped;
  const data = { clusterIds: all('cluster'), members, ranWith, ...(khepri !== undefined && { khepri }) };
  const [[cookie], [cookieSetting]] = [all('cookie'), all('cookie-setting')];
  const [lock] = all('lock').map((text) => machineLockOf(text, name));
  const lastLogged = latestInLog(log, logEvents);
  const hasEndedInBoot = probe.result !== undefined && probe.boot !== undefined && probe.boot.seconds === undefined;
  const hasBootFailed = lastLogged === 'failed' || probe.bootLoop === true || hasEndedInBoot;
  const exitReason = probe.result === 'exit-code' ? reasonInLog(log) : undefined;
  const bootFailure = hasBootFailed ? explainFailedBoot(log).reason : exitReason;
  const damaged = hasBootFailed ? damagedDataIn(log) : undefined;
  const [packageChange] = bootFailure === undefined ? [] : all('package-change');
  const staleName = staleNameIn(name, identity.stdout);
  return {
    service: probe.service,
    hasProcess: probe.processes > 0,
    others: probe.others ?? [],
    directory,
    hostNames: [...new Set(all('hostname'))],
    hasFixedName: all('named').some((value) => value.includes('@')),
    ...(staleName && { staleName }),
    ...(probe.unit !== undefined && { unit: probe.unit }),
    ...(cookie !== undefined && { cookie }),
    ...(cookieSetting !== undefined && { cookieSetting }),
    ...(all('present').length > 0 && { data }),
    ...(lastLogged !== undefined && { lastLogged }),
    ...(probe.bootLoop && { bootLoop: true }),
    ...(bootFailure !== undefined && { bootFailure }),
    ...(packageChange !== undefined && { packageChange }),
    ...(damaged !== undefined && all('raft').includes(damaged) && { damaged }),
    ...(stopped.givenUp && { givenUp: stopped.givenUp }),
    ...(lock?.kind === 'repair-node' && { repair: lock }),
  };
}

/** From rabbit.erl, rabbit_prelaunch_errors.erl, rabbit_table.erl and rabbit_node_monitor.erl. */
const logEvents = {
  started: /Server startup complete|Successfully synced tables from a peer/,
  failed: /BOOT FAILED/,
  waiting: /[Ww]aiting for Mnesia tables/,
  paused: /Cluster minority\/secondary status detected/,
};

const runtimeQuestion = script('diagnosis/scripts/runtime.erl').replace(/\n\s*/g, ' ').trim();

/** Asks a node's Erlang runtime, also while RabbitMQ does not run. Throws the errors of `Node.tool`. */
export async function askRuntime(node: Node, deadline = 60_000): Promise<RuntimeFacts | undefined> {
  const { stdout } = await node.tool('rabbitmqctl', ['eval', runtimeQuestion], { quiet: true, deadline });
  const answers = new Map([...stdout.matchAll(/^fact (\w+) (.*)$/gm)].map(([, key, value = '']) => [key, value]));
  const names = (key: string) => answers.get(key)?.split(' ').filter(Boolean).toSorted();
  const application = (['running', 'booting', 'stopped'] as const).find((one) => one === answers.get('application'));
  if (application === undefined) return undefined;
  const [members = [], partitions, connected] = [names('members'), names('partitions'), names('connected')];
  const running = names('running')?.filter((name) => members.includes(name));
  const directory = answers.get('directory');
  return {
    application,
    ...(answers.has('paused') && { paused: answers.get('paused') === 'true' }),
    ...(answers.has('khepri') && { khepri: answers.get('khepri') === 'true' }),
    ...(connected && { connected }),
    ...(directory !== undefined && { directory }),
    ...(members.length > 0 && running && { view: { members, running, ...(partitions && { partitions }) } }),
  };
}

function asProblem(error: unknown): CliError {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return error;
}

const noAnswer = (error: unknown): undefined => void asProblem(error);
