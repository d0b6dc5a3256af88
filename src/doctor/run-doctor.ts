import type { ManagementApi } from '../api/management-api.ts';
import {
  type Branch,
  type DoctorItem,
  type ExaminedNode,
  failure,
  firstFailure,
  skipped,
} from '../checks/doctor-item.ts';
import { membersUnlessSlow } from '../checks/facts/silent-nodes.ts';
import { askNodesVia, type NodeAnswers, rowOf, withApi } from '../checks/facts/snapshot.ts';
import { checkHttpAccess, checkPeerConnections, type InspectedNode } from '../checks/machine/connectivity.ts';
import { describeLogs } from '../checks/machine/disk-use.ts';
import { checkMachine } from '../checks/machine/machine.ts';
import { inspectMachine } from '../checks/machine/machine-inspection.ts';
import { hangs } from '../checks/nodes/reach.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { addressOfCluster } from '../cluster/load-balancer.ts';
import { findRealName } from '../cluster/real-name.ts';
import type { Settings } from '../config/settings.ts';
import { factsUnlessSound } from '../diagnosis/collect-facts.ts';
import { diagnose } from '../diagnosis/diagnose.ts';
import { ownMembers } from '../diagnosis/facts.ts';
import { isGivenUp } from '../diagnosis/given-up.ts';
import { asUnknown } from '../errors.ts';
import { type Paint, painter, type StreamColours } from '../format/colours.ts';
import { folded } from '../format/prose.ts';
import type { Result } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import type { doctor } from '../output/answers/reports.ts';
import { asReport, type Report } from '../output/report.ts';
import { unlessLocalFailure } from '../system/local-failure.ts';
import { commandToType, lines } from '../text/advice.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import { checkAlarmThreshold, checkBroker, checkTlsListeners } from './broker-branch.ts';
import { findHiddenCause } from './hidden-cause.ts';
import { withHiddenCause, withIncident, withoutCookieCopy, withoutUpgrade, withReplicas } from './incident-branch.ts';
import { type HeardLog, hearLog, type Symptom, symptomsTitle, withWarnings } from './logged-warnings.ts';
import { withMissingLogin } from './missing-access.ts';
import { withOpenRun } from './open-run.ts';
import { checkRefusedClients } from './refused-clients.ts';
import { findSilent, ifMachineSilent, silentBranch } from './silent-branch.ts';

/** The part of the command context that `doctor` uses. */
export interface DoctorContext {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly args: { readonly nodes: readonly string[] };
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly colour: StreamColours;
}

/** Returns the findings and notes of `health`. */
type AskHealth = () => Promise<readonly Symptom[]>;

/** Examines the nodes and prints the report. Exits with 0, or 69 if a check failed. */
export function runDoctor(
  { cluster, settings, args, outputFormat, colour }: DoctorContext,
  askHealth?: AskHealth,
): Result {
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const nodes = hideInReport(await unlessLocalFailure(() => examine(cluster, settings, args.nodes, askHealth)));
      const json = () => JSON.stringify(doctorJson(nodes));
      await sink('stdout', Buffer.from(`${outputFormat === 'json' ? json() : treeText(nodes, colour.stdout)}\n`));
      return nodes.some((node) => firstFailure(node) !== undefined) ? 69 : 0;
    },
  };
}

export const doctorJson = (nodes: readonly ExaminedNode[]): Report<typeof doctor> =>
  asReport({ version: 1, nodes: nodes.map(nodeJson) });

const nodeJson = (examined: ExaminedNode) => {
  const first = firstFailure(examined);
  const { node, branches } = examined;
  return {
    node,
    first: first === undefined ? null : diagnosisJson(first),
    branches: branches.map(({ title, items }) => ({ title, items: items.map(diagnosisJson) })),
  };
};

const diagnosisJson = ({ name, level, problem, advice }: DoctorItem) => ({
  name,
  state: level,
  says: problem,
  advice,
});

/**
 * Examines nodes read-only: their machines, the connections between them, and HTTP from this machine. Failures become
 * items of the result. Throws DataError for a name that matches no member.
 */
export async function examine(
  cluster: Cluster,
  settings: Settings,
  names: readonly string[],
  askHealth?: AskHealth,
): Promise<readonly ExaminedNode[]> {
  const entry = addressOfCluster(cluster);
  const named = names.length > 0 ? await cluster.named(names) : undefined;
  const inspected = new Map<Node, InspectedNode>();
  // Without a cluster, the default node is the local one, which is unrelated to the named nodes.
  const standalone = names.length > 0 && settings.isLocalByDefault;
  const apiOnly = settings.apiOnly.value;
  const listed = standalone ? [] : await membersUnlessSlow(cluster).catch((error) => asUnknown(error) ?? null);
  let peers = standalone ? [] : withConfigured(cluster, listed ?? undefined);
  const triage = findSilent([...new Set([...(named ?? []), ...peers])]);
  // A busy cluster lists its members late, and the config file may lack some.
  if (listed === undefined && (await triage).size === 0) peers = await everyNode(cluster);
  const targets = named ?? peers;
  await Promise.all(
    [...new Set([...targets, ...peers])].map(async (node) => {
      const machine = await Promise.race([inspectMachine(node, apiOnly), ifMachineSilent(node, triage)]);
      inspected.set(node, { node, machine });
    }),
  );
  const silent = await triage;
  let answers: Promise<readonly NodeAnswers[]> | undefined;
  const checkHttp = async (node: Node): Promise<Branch> => {
    const silence = silent.get(node.name);
    if (silence !== undefined) return silentBranch(silence);
    // A node that does not answer may be known only by its URL.
    const own = await checkHttpAccess(
      node,
      node.name.includes('@') ? settings.forMember(node.name) : settings.nodes[0],
    );
    const hasOneUrl = entry !== undefined || peers.every(({ address }) => address.url === node.address.url);
    const isUnreached = own.items.some(
      ({ level, name }) => level === 'failed' && ['name', 'port', 'HTTP'].includes(name),
    );
    if (!isUnreached || !hasOneUrl || peers.length < 2) return own;
    answers ??= askNodesVia(peers, entry);
    return (await checkSharedUrl(node, entry ?? node.address, await answers, settings)) ?? own;
  };
  const [examined, facts] = await Promise.all([
    Promise.all(
      targets.map(async (node) => {
        const misnamed = peers.includes(node) ? undefined : await checkName(cluster, node, inspected);
        return misnamed ?? examineOne(node, inspected, checkHttp, entry, silent.has(node.name));
      }),
    ),
    // The tools of a node that hangs or waits would do the same.
    standalone || silent.values().some((one) => hangs(one) || one.sight)
      ? []
      : factsUnlessSound(cluster, [...inspected.keys()], { apiOnly, answers: silent }),
  ]);
  const givenUp = facts.filter((one) => isGivenUp(one, facts)).map(({ name }) => name);
  const isAlone = (node: string) => facts.some((one) => one.name === node && ownMembers(one).length === 1);
  const incidents = facts.flatMap(({ name }) => diagnose(name, facts) ?? []);
  const advised = examined.map((one) =>
    withIncident(
      withoutUpgrade(withoutCookieCopy(one, givenUp), incidents),
      diagnose(one.node, facts),
      isAlone(one.node),
    ),
  );
  const members = peers.map(({ name }) => name);
  const mayAsk = listed === undefined ? silent.size === 0 : Boolean(listed?.length);
  const diagnosed = mayAsk ? await withOpenRun(advised, cluster.api, members) : advised;
  const running = targets.filter((node) => inspected.get(node)?.machine.probe?.service === 'active');
  const isSound = (name: string) => diagnosed.some((one) => one.node === name && firstFailure(one) === undefined);
  // Only a node without a failed check lacks an explanation. The others may let the requests of `health` hang.
  const needsHealth = !standalone && silent.size === 0 && targets.some(({ name }) => isSound(name));
  const [symptoms = [], ...logs] = await Promise.all([
    needsHealth ? askHealth?.().catch(asUnknown) : undefined,
    ...running.map(
      async (node): Promise<[string, HeardLog]> => [node.name, await hearLog(node, answersHttp(node.name, diagnosed))],
    ),
  ]);
  return withWarnings(diagnosed, new Map(logs), symptoms, Date.now());
}

const answersHttp = (name: string, examined: readonly ExaminedNode[]): boolean =>
  examined.some(
    ({ node, branches }) =>
      node === name &&
      branches.some(({ items }) => items.some((item) => item.name === 'user' && item.level !== 'failed')),
  );

/** Every check of a node that is named by an address or an alias would fail, and advise to start a node of that name. */
async function checkName(
  cluster: Cluster,
  { name }: Node,
  inspected: ReadonlyMap<Node, InspectedNode>,
): Promise<ExaminedNode | undefined> {
  const all = [...inspected.values()];
  const service = all.find(({ node }) => node.name === name)?.machine.probe?.service ?? 'unknown';
  if (service !== 'unknown') return undefined;
  const from = all.flatMap(({ node, machine }) => (node.name !== name && machine.facts !== undefined ? [node] : []));
  const real = await findRealName(cluster, name, from);
  if (real === undefined) return undefined;
  const advice = `Nodes reach each other only by their exact names. Use ${real}, also in join_cluster: ${commandToType('doctor', [real])}`;
  const item = failure('node name', `the node of that machine is ${real}, not ${name}`, advice);
  return { node: name, branches: [{ title: 'its name', items: [item] }] };
}

/** Checks the cluster's one URL in place of a running node that has no URL of its own. Undefined for any other node. */
async function checkSharedUrl(
  node: Node,
  shared: ManagementApi,
  answers: readonly NodeAnswers[],
  settings: Settings,
): Promise<Branch | undefined> {
  const reason = answers.find(({ name }) => name === node.name)?.indirect;
  if (reason === undefined || rowOf(node.name, answers) === undefined) return undefined;
  const { title, items } = await checkHttpAccess(withApi(node, shared), settings.forMember(node.name));
  return { title, items: [...items, skipped('own HTTP', `not checked: the node runs, but ${reason}`)] };
}

async function examineOne(
  node: Node,
  inspected: ReadonlyMap<Node, InspectedNode>,
  checkHttp: (node: Node) => Promise<Branch>,
  entry: ManagementApi | undefined,
  isSilent: boolean,
): Promise<ExaminedNode> {
  const target = inspected.get(node);
  const others = [...inspected.values()].filter((other) => other.node !== node);
  const isActive = target?.machine.probe?.service === 'active';
  const [between, here, cause, machine] = await Promise.all([
    target === undefined ? undefined : checkPeerConnections(target, others),
    checkHttp(node).then((http) => (isActive ? withMissingLogin(http, node) : http)),
    target && findHiddenCause(target, others, isSilent),
    target && withLogs(checkMachine(node.name, target.machine), node),
  ]);
  const answersHttp = here.items.every(({ level }) => level !== 'failed');
  const clients = isActive
    ? await checkRefusedClients(node, answersHttp)
    : [skipped('clients', 'not checked: this needs the log of a running node')];
  const shared = entry ?? (here.items.some(({ name }) => name === 'own HTTP') ? node.address : undefined);
  const route = shared === undefined ? 'own' : 'shared';
  const asked = shared ? withApi(node, shared) : node;
  const [broker, threshold, listeners] = await Promise.all([
    checkBroker(asked, answersHttp ? route : 'none'),
    isActive && !isSilent
      ? checkAlarmThreshold(asked, answersHttp)
      : skipped(
          'memory-limit',
          `not checked: this needs ${isSilent ? 'an answer of the node' : 'the process of a running node'}`,
        ),
    answersHttp && route === 'own' ? checkTlsListeners(node, target?.machine.probe !== undefined) : [],
  ]);
  const branches = [
    ...(machine ? [machine] : []),
    ...(between ? [between] : []),
    here,
    { ...broker, items: [...broker.items, threshold, ...listeners] },
    { title: 'its clients', items: clients },
  ];
  // What else fails for a dead container is a symptom, and its advice would mislead.
  const examined = {
    node: node.name,
    branches: target?.machine.dead ? withoutAdvice(branches) : withHiddenCause(branches, cause),
  };
  return isActive && answersHttp ? withReplicas(examined, node) : examined;
}

/** A disk that is full stops the broker, which then raises no alarm. */
async function withLogs({ title, items }: Branch, node: Node): Promise<Branch> {
  const full = items.find(({ name, advice }) => name === 'disk' && advice !== undefined);
  const logs = full ? await describeLogs({ name: node.name, node }) : [];
  return {
    title,
    items: items.map((item) => (item === full ? { ...item, advice: lines(item.advice, ...logs) } : item)),
  };
}

const withoutAdvice = (branches: readonly Branch[]): readonly Branch[] =>
  branches.map((branch, at) =>
    at === 0 ? branch : { ...branch, items: branch.items.map(({ advice: _, ...item }) => item) },
  );

/** Returns the nodes of the config file plus, if any node answers, the members. */
export async function everyNode(cluster: Cluster): Promise<readonly Node[]> {
  return withConfigured(cluster, await cluster.members().catch(asUnknown));
}

function withConfigured(cluster: Cluster, members: readonly Node[] | undefined): readonly Node[] {
  if (members === undefined) return cluster.nodes;
  return [...new Set([...cluster.nodes.filter(({ name }) => name.includes('@')), ...members])];
}

/** Formats each node's tree of checks and its first failure as text. */
export function treeText(nodes: readonly ExaminedNode[], colour: boolean): string {
  const paint = painter(colour);
  return nodes.map((node) => folded(treeOf(node, paint))).join('\n\n');
}

function treeOf(examined: ExaminedNode, paint: Paint): string {
  const lines = examined.branches.flatMap(({ title, items }) => [
    `  ${visible(title)}`,
    ...items.flatMap((item) => itemLines(item, paint)),
  ]);
  const first = firstFailure(examined);
  const unknown = examined.branches
    .flatMap(({ items }) => items)
    .filter(
      ({ name, level }) => (level === 'skipped' || level === 'warning') && (name === 'alarms' || name === 'vhosts'),
    )
    .map(({ name }) => name);
  const symptoms = new Set(
    examined.branches.find(({ title }) => title === symptomsTitle)?.items.map(({ name }) => name),
  );
  const warned = examined.branches
    .flatMap(({ items }) => items)
    .filter(({ name, level }) => level === 'warning' && !unknown.includes(name))
    .map(({ name, label = name }) => visible(label));
  const warns = warned.length > 0;
  const gaps = unknown.length === 0 ? '' : `Not checked: ${unknown.join(', ')}. `;
  const result =
    symptoms.size > 0
      ? `${gaps}Not resolved: what health reports above (${[...symptoms].join(', ')}).`
      : `${gaps}No ${gaps && 'other '}check failed.${warns ? ` Read the lines marked ! above: ${[...new Set(warned)].join(', ')}.` : ''}`;
  const passed = paint(`  ${result}`, gaps || warns || symptoms.size > 0 ? 'active' : 'good');
  const verdict =
    first === undefined
      ? [passed]
      : [paint(`  Fix first: ${visible(`${first.label ?? first.name}: ${first.problem.split('\n')[0]}`)}`, 'bad')];
  return [visible(examined.node), ...lines, ...verdict].join('\n');
}

function itemLines({ name, label = name, level, problem, advice }: DoctorItem, paint: Paint): readonly string[] {
  const [first = '', ...more] = problem.split('\n');
  const adviceLines = level === 'failed' || level === 'warning' ? (advice?.split('\n') ?? []) : [];
  return [
    `    ${paint(marks[level], tones[level])} ${visible(`${label}: ${first}`)}`,
    ...more.map((line) => `        ${visible(line)}`),
    ...adviceLines.map((line) => `        ${visible(line)}`),
  ];
}

const marks = { ok: '✓', warning: '!', failed: '✗', skipped: '·' } as const;
const tones = { ok: 'good', warning: 'active', failed: 'bad', skipped: 'faint' } as const;
