import type { ManagementApi } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { listUsers } from '../../api/users.ts';
import { listVhosts } from '../../api/vhosts.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { ToolCannotConnect } from '../../cluster/tool-connection.ts';
import { hostOf } from '../../config/addresses.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import type { BrokerProbe } from '../../machines/broker/broker-service.ts';
import { parseToolJson } from '../../machines/broker/rabbitmqctl.ts';
import { countMessages } from '../../queues/message-counts.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { objectKey } from '../../text/object-key.ts';
import { isApplicationRunning, type LocalClusterView, readLocalView } from '../facts/views.ts';
import { isOnlyOn, listLiveCopiesOn, type QueueCopies } from './queue-copies.ts';
import { requireAllVhosts } from './queue-survey.ts';
import type { MemberSurvey } from './survey.ts';

/** The survey of a joining node. A field is undefined if it could not be fetched; `problem` says why. */
export interface JoiningNode {
  readonly member: Member;
  readonly runs: boolean | undefined;
  /** Its broker, and others on its machine. */
  readonly probe: BrokerProbe | undefined;
  readonly view: LocalClusterView | undefined;
  readonly data: JoiningNodeData | undefined;
  readonly machine: MachineView | undefined;
  /** The members' machines and their connectivity to this node. */
  readonly memberMachines: readonly MachineView[];
  /** The machines of the other joining nodes. */
  readonly otherJoiningMachines: readonly MachineView[];
  readonly problem: CliError | undefined;
}

/** The data that a node would lose by joining. */
export interface JoiningNodeData {
  /** `orders in /shop`. */
  readonly queues: readonly { readonly name: string; readonly vhost: string }[];
  /** Excludes the defaults that every node starts with. */
  readonly users: readonly string[];
  readonly vhosts: readonly string[];
}

/** Surveys the joining nodes. Changes nothing and throws no CliError. */
export async function surveyJoiningNodes(
  joiningNodes: readonly Member[],
  members: readonly Member[],
): Promise<readonly JoiningNode[]> {
  return Promise.all(
    joiningNodes.map((member) =>
      surveyJoiningNode(
        member,
        members,
        joiningNodes.filter((other) => other !== member),
      ),
    ),
  );
}

async function surveyJoiningNode(
  member: Member,
  members: readonly Member[],
  others: readonly Member[],
): Promise<JoiningNode> {
  const emptySurvey = {
    runs: undefined,
    probe: undefined,
    view: undefined,
    data: undefined,
    machine: undefined,
    memberMachines: [],
    otherJoiningMachines: [],
  };
  try {
    // Inspect this machine first, to learn its node's port.
    const [initialView, runs, probe] = await Promise.all([
      inspectMachine(member, []),
      isApplicationRunning(member),
      member.service.probe(),
    ]);
    const targets = [addressOf(initialView)];
    const [memberMachines, otherJoiningMachines] = await Promise.all([
      Promise.all(members.map((peer) => inspectMachine(peer, targets))),
      Promise.all(others.map((peer) => inspectMachine(peer, targets))),
    ]);
    const [machine, view, data] = await Promise.all([
      inspectMachine(member, memberMachines.map(addressOf)),
      runs ? readLocalView(member) : undefined,
      runs ? readNodeData(member) : undefined,
    ]);
    return { member, runs, probe, view, data, machine, memberMachines, otherJoiningMachines, problem: undefined };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { member, ...emptySurvey, problem: error };
  }
}

const addressOf = ({ member, port }: MachineView) => ({ name: member.name, port });

/** Throws CheckFailed if RabbitMQ is not running there, and the errors of `Node.tool`. */
export async function readNodeData(member: Member): Promise<JoiningNodeData> {
  // Without a formatter: that would put the document into a string.
  const { stdout } = await member.node.tool('rabbitmqctl', ['export_definitions', '-'], {
    quiet: true,
    deadline: 120_000,
  });
  const json = asRecord(parseToolJson(stdout));
  // Missing output does not mean that the node is empty.
  if (!Array.isArray(json.queues)) {
    throw new CheckFailed(
      `the data of ${member.name} could not be checked: export_definitions returned no queue list`,
      {
        node: member.name,
      },
    );
  }
  const rows = (key: string) => (Array.isArray(json[key]) ? json[key].map(asRecord) : []);
  return {
    queues: rows('queues').map(({ name, vhost }) => ({ name: String(name), vhost: String(vhost) })),
    users: rows('users').flatMap(({ name }) => (name === 'guest' ? [] : [String(name)])),
    vhosts: rows('vhosts').flatMap(({ name }) => (name === '/' ? [] : [String(name)])),
  };
}

/**
 * Names the users and virtual hosts that a join deletes for good: the cluster lacks them, and they are not the defaults
 * of the node's settings. Throws API errors and those of `Node.tool`.
 */
export async function ownDefinitions(
  { node }: Member,
  { users, vhosts }: JoiningNodeData,
  cluster: ManagementApi,
): Promise<readonly string[]> {
  if (users.length + vhosts.length === 0) return [];
  const [theirUsers, theirVhosts] = await Promise.all([listUsers(cluster), listVhosts(cluster, ['name'])]);
  const own = async (noun: string, key: string, names: readonly string[], known: readonly { name?: string }[]) => {
    const shared = new Set(known.map(({ name }) => name));
    const lacking = names.filter((name) => !shared.has(name));
    if (lacking.length === 0) return [];
    const question = `application:get_env(rabbit, ${key}).`;
    const { stdout } = await node.tool('rabbitmqctl', ['eval', question], { deadline: 60_000 });
    return lacking.filter((name) => !stdout.includes(`<<"${name}">>`)).map((name) => `${noun} ${name}`);
  };
  return [
    ...(await own('user', 'default_user', users, theirUsers)),
    ...(await own('virtual host', 'default_vhost', vhosts, theirVhosts)),
  ];
}

/** The facts about a machine that determine whether its node can cluster with others. */
export interface MachineView {
  readonly member: Member;
  /** SHA-256 of the Erlang cookie in use. Undefined if the node has no cookie, or if a shell expression sets the cookie. */
  readonly cookie: string | undefined;
  /** SHA-256 of its cookie file, which a setting may have replaced. */
  readonly fileCookie?: string | undefined;
  /** The variable or option that sets the cookie in place of the file. */
  readonly cookieSetting?: string | undefined;
  readonly plugins: readonly string[];
  /** The node's distribution port according to epmd; defaults to 25672. */
  readonly port: number;
  /** Peer hosts that the machine cannot resolve, and peer ports that it cannot reach. */
  readonly unknown: readonly string[];
  readonly closed: readonly string[];
}

/** Inspects a machine: its cookie (hash only) and its connectivity to these hosts. Throws the errors of `runAsOwner`. */
export async function inspectMachine(
  member: Member,
  targets: readonly { readonly name: string; readonly port: number }[],
): Promise<MachineView> {
  const targetArgs = targets.flatMap(({ name, port }) => [hostOf(name), String(port)]);
  const argv = ['sh', '-c', machineScript, 'rabbitctl', member.name, ...targetArgs];
  const { stdout, stderr, code } = await runAsOwner(member.node.host, argv, { deadline: 60_000 });
  if (code !== 0) {
    throw new CheckFailed(`the machine of ${member.name} could not be checked`, {
      node: member.name,
      hint: stderr.trim(),
    });
  }
  const facts = stdout.split('\n').map((line) => line.split(' '));
  const valuesOf = (key: string) => facts.filter(([first]) => first === key).map(([, ...rest]) => rest.join(' '));
  return {
    member,
    cookie: valuesOf('cookie')[0] || undefined,
    fileCookie:
      valuesOf('cookie-file')[0] ?? (valuesOf('cookie-setting')[0] ? undefined : valuesOf('cookie')[0] || undefined),
    cookieSetting: valuesOf('cookie-setting')[0] || undefined,
    plugins: valuesOf('plugins')[0]?.match(/\w+/g) ?? [],
    port: Number(valuesOf('port')[0]) || 25672,
    unknown: valuesOf('unknown'),
    closed: valuesOf('closed'),
  };
}

const machineScript = script('checks/survey/scripts/cookie-and-peers.sh');

/** The survey of a leaving node. A field is undefined if it could not be fetched. */
export interface LeavingNode {
  readonly member: Member;
  /** At least one peer lists it as a member, or no peer knows the cluster. Only such a peer can show that a node has left. */
  readonly listed: boolean;
  /** At least one peer sees it running. If no peer knows the cluster, the node's own report counts. */
  readonly runs: boolean;
  readonly probe: BrokerProbe | undefined;
  /** The node itself reports that RabbitMQ is running. Undefined if it does not answer. */
  readonly ownApplication: boolean | undefined;
  /** Queues and streams with a copy on the node. */
  readonly copies: readonly QueueCopies[] | undefined;
  /** Why `copies` is undefined, if a peer was asked. */
  readonly copiesProblem?: CliError | undefined;
  /** Why its machine could not be asked. */
  readonly problem: CliError | undefined;
}

/** Surveys a leaving node through its peers and its machine. Changes nothing and throws no CliError. */
export async function surveyLeavingNode(
  member: Member,
  peers: readonly MemberSurvey[],
  surveyed?: readonly Queue[],
): Promise<LeavingNode> {
  const seen = peers.flatMap(({ view = [] }) => view.filter(({ name }) => name === member.name));
  // Any node may have answered the survey, so its list counts only if all nodes are working members.
  const listed = seen.length === peers.length && seen.every(({ running }) => running) ? surveyed : undefined;
  const [machine, copies] = await Promise.all([surveyMachine(member), replicasFromPeers(member.name, peers, listed)]);
  // A peer that lost its data answers too, but lists only itself.
  const knowsCluster = ({ view = [] }: MemberSurvey) =>
    peers.every((peer) => view.some(({ name }) => name === peer.name));
  if (seen.length === 0 && !peers.some(knowsCluster))
    return { member, listed: true, runs: machine.ownApplication === true, ...copies, ...machine };
  return { member, listed: seen.length > 0, runs: seen.some(({ running }) => running === true), ...copies, ...machine };
}

async function surveyMachine(member: Member): Promise<Pick<LeavingNode, 'probe' | 'ownApplication' | 'problem'>> {
  try {
    const probe = await member.service.probe();
    const ownApplication =
      probe.service === 'active' && (await isApplicationRunning(member, probe).catch(unlessConnected));
    return { probe, ownApplication, problem: undefined };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { probe: undefined, ownApplication: undefined, problem: error };
  }
}

function unlessConnected(error: unknown): undefined {
  if (!(error instanceof ToolCannotConnect)) throw error;
}

async function replicasFromPeers(
  node: string,
  peers: readonly MemberSurvey[],
  listed: readonly Queue[] | undefined,
): Promise<Pick<LeavingNode, 'copies' | 'copiesProblem'>> {
  let copiesProblem: CliError | undefined;
  for (const { member, view } of peers) {
    if (view === undefined) continue;
    try {
      await requireAllVhosts(member.node.api);
      return { copies: await withCountsOfSoleCopies(await listLiveCopiesOn(node, member, listed), node, member) };
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      copiesProblem = error;
    }
  }
  return { copies: undefined, copiesProblem };
}

/** The operator decides about a loss by these counts. They stay unknown if a queue is down or hangs. */
async function withCountsOfSoleCopies(
  copies: readonly QueueCopies[],
  leaving: string,
  { node }: Member,
): Promise<readonly QueueCopies[]> {
  const sole = new Set(copies.filter((queue) => isOnlyOn(queue, leaving)).map(objectKey));
  if (sole.size === 0) return copies;
  try {
    const counted = await countMessages(node.api, {
      node,
      expected: sole.size,
      only: (queue) => sole.has(objectKey(queue)),
    });
    const counts = new Map(counted.map((queue) => [objectKey(queue), queue.messages]));
    return copies.map((queue) => ({ ...queue, messages: counts.get(objectKey(queue)) }));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return copies;
  }
}
