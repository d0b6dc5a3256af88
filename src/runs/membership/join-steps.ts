import { createHash } from 'node:crypto';
import { listFeatureFlags } from '../../api/feature-flags.ts';
import { isApplicationRunning, readLocalView, viewFrom } from '../../checks/facts/views.ts';
import { joinNames, messageOf, queueNames } from '../../checks/finding.ts';
import { cookieFindings } from '../../checks/preflight/joining-node.ts';
import {
  inspectMachine,
  type JoiningNodeData,
  ownDefinitions,
  readNodeData,
  surveyJoiningNodes,
} from '../../checks/survey/joining-and-leaving.ts';
import { prepareJoinWords } from '../../cluster/prepare-join.ts';
import { readGivenUp, writeGivenUp } from '../../cluster/stored-runs/given-up.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { type DeclaredOverrides, nodeOverrides } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import { becomeKeeper, runAsKeeper, withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { commandToType } from '../../text/advice.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { isAccepted } from '../engine/consent.ts';
import { Paused } from '../engine/engine.ts';
import { runJob } from '../engine/job.ts';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.ts';
import { isMachineFailure } from '../reach/unreachable.ts';
import { runStepTool } from '../steps/node-tool.ts';
import { awaitSeenByAll } from './agreement.ts';
import { askEveryMember, fromCluster, type Membership, readMembership } from './ask-members.ts';
import { deleteOldCoordinator, hasCoordinator } from './old-coordinator.ts';

/** A joining node's progress, as the members see it. */
export type JoinFacts = Membership;

/** Asks a member about the joining node. Throws if none answers. */
export const readJoinFacts = readMembership;

/** True if a member lists the joining node as a RAM node. */
export const isRamNode = async ({ member, engine }: NodeContext): Promise<boolean> =>
  (await engine.fromPeers(member, viewFrom)).some(({ name, ram }) => name === member.name && ram);

const gate: Step<JoinFacts> = {
  state: 'gate',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
  },
};

/** With --sync-cookie, installs the cluster's cookie and restarts the broker. */
const syncCookie: Step<JoinFacts> = {
  state: 'sync-cookie',
  applies: ({ engine }) => engine.plan.options.syncCookie === true,
  isDone: ({ isMember: listed }) => listed,
  perform: installCookie,
};

/** Deletes the node's data, but only if it is not a member and the run still holds the lock. */
const reset: Step<JoinFacts> = {
  state: 'reset',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await assertNoMember(context);
    // Only a running node lists its queues, and anyone may have stopped it. An installation has a check of its own.
    if (engine.plan.options.install !== true) {
      if (!(await isApplicationRunning(member))) await runStepTool(context, member, 'rabbitmqctl', 'start_app');
      await assertAlone(context);
      await assertNoData(context);
    }
    await resetNode(context);
  },
};

/** Stops the application and deletes the data, which the caller has checked. Throws Paused if the node is a member. */
export async function resetNode(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const flags = await fromCluster(context, (peer) => listFeatureFlags(peer.node.api));
  const keepsCoordinator = hasKhepri({ flags }) && (await hasCoordinator(context));
  await runStepTool(context, member, 'rabbitmqctl', 'stop_app');
  await assertNoMember(context);
  await engine.lock.check();
  if (keepsCoordinator) await deleteOldCoordinator(context);
  // With Khepri, join_cluster resets the node.
  if (!hasKhepri({ flags })) await runStepTool(context, member, 'rabbitmqctl', 'reset');
}

async function assertNoMember(context: NodeContext): Promise<void> {
  const { member, state } = context;
  if (!(await askEveryMember(context)).isMember) return;
  throw new Paused(state, `${member.name} became a member in the meantime`, { node: member.name });
}

/** Throws Paused if the running node has joined a cluster since planning. No override accepts that. */
async function assertAlone({ member, state }: NodeContext): Promise<void> {
  const others = (await readLocalView(member)).members.filter((name) => name !== member.name);
  if (others.length === 0) return;
  throw new Paused(state, `${member.name} is now in a cluster with ${joinNames(others)}`, {
    node: member.name,
    hint: `Resume if that is this cluster. Otherwise, abort this run. To see its members: ${commandToType('cluster_status', [], { node: member.name })}`,
  });
}

/** Throws Paused if the running node has got a queue, a user or a virtual host of its own since planning. */
async function assertNoData(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  if (engine.plan.options.overrides.includes('data-loss')) return;
  const data = await readNodeData(member);
  await assertNoQueues(context, data);
  const own = await ownDefinitions(member, data, engine.cluster.api);
  const findings = own.map((name) => `joining deletes ${name} of ${member.name}`);
  const accept = { override: 'data-loss', findings, lead: 'To delete them' };
  if (own.length === 0 || isAccepted(engine, accept)) return;
  const problem = `joining would delete what only ${member.name} has: ${joinNames(own)}`;
  throw new Paused('reset', problem, { node: member.name, accept });
}

/** Throws Paused if a client has declared a queue on the running node since planning. */
export async function assertNoQueues({ member, engine }: NodeContext, known?: JoiningNodeData): Promise<void> {
  const { overrides } = engine.plan.options;
  if (overrides.includes('data-loss')) return;
  const { queues } = known ?? (await readNodeData(member));
  const findings = queueNames(queues).map((name) => `joining deletes queue ${name} of ${member.name}`);
  const accept = { override: 'data-loss', findings, lead: 'To lose them and their messages' };
  if (queues.length === 0 || isAccepted(engine, accept)) return;
  throw new Paused('reset', `joining would delete the queues of ${member.name}: ${joinNames(queueNames(queues))}`, {
    node: member.name,
    accept,
  });
}

const join: Step<JoinFacts> = {
  state: 'join',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await engine.lock.check();
    const seed = await fromCluster(context, async ({ name }) => name);
    await runStepTool(context, member, 'rabbitmqctl', ...prepareJoinWords);
    try {
      await runStepTool(
        context,
        member,
        'rabbitmqctl',
        'join_cluster',
        seed,
        ...(engine.plan.options.ram ? ['--ram'] : []),
      );
    } catch (error) {
      // The join may have succeeded anyway: the connection dropped, or an earlier attempt completed.
      if (!(error instanceof CliError) || !(await readJoinFacts(context)).isMember) throw error;
    }
  },
};

const startApp: Step<JoinFacts> = {
  state: 'start-app',
  isDone: ({ isMember: listed, runs }) => listed && runs,
  perform: async (context) => {
    const { member } = context;
    try {
      await runStepTool(context, member, 'rabbitmqctl', 'start_app');
    } catch (error) {
      if (!(error instanceof CheckFailed)) throw error;
      throw new CheckFailed(`${member.name} is a member, but does not start`, {
        node: member.name,
        cause: error,
        hint: `${error.hint ?? error.message}\nThe other members already list it. If you cannot start it, abort this run, then remove the node: ${commandToType('remove-node', [member.name])}`,
      });
    }
  },
};

/** Waits until every member and the node itself confirm the join. */
const awaitJoined: Step<JoinFacts> = {
  state: 'await-rejoin',
  isDone: () => false,
  perform: async (context) => {
    const { engine } = context;
    await awaitSeenByAll(context);
    await clearGivenUp(context);
    if (!engine.plan.options.ram || (await isRamNode(context))) return;
    context.warn(
      'is a disc node despite --ram: it had joined already, or the settings deny RAM nodes. To change that, remove it and add it again; with peer discovery, first set cluster_formation.node_type = ram',
    );
  },
};

/** A node that has joined under the name of a lost one is no longer given up. */
async function clearGivenUp({ engine, member, peers, warn }: NodeContext): Promise<void> {
  const names = peers.map(({ name }) => name);
  const { api } = engine.cluster;
  const record = await readGivenUp(api, names);
  const isRecorded = record?.nodes.includes(member.name) === true;
  // The file outlives a record that the operator has cleared.
  const clearOn = (peer: Member) =>
    removeGivenUpFile(peer, member.name).catch((error: unknown) => {
      if ((isRecorded && peer.name === record.survivor) || !isMachineFailure(error)) throw error;
      warn(`${peer.name} was not checked for a file rabbitctl-given-up-${member.name}: ${(error as Error).message}`);
    });
  await Promise.all(peers.map(clearOn));
  if (isRecorded) await writeGivenUp(api, { ...record, nodes: record.nodes.filter((name) => name !== member.name) });
}

async function removeGivenUpFile({ name, node }: Member, joined: string): Promise<void> {
  const remove = `${withBrokerPaths(name)}${becomeKeeper}file=$data_dir/rabbitctl-given-up-$1
[ ! -e "$file" ] || become_keeper rm -f -- "$file"`;
  const { code, stderr } = await runAsOwner(node.host, ['sh', '-c', remove, 'rabbitctl', joined], { deadline: 60_000 });
  if (code !== 0)
    throw new CheckFailed(`the data of ${name} may still list ${joined} as given up`, { hint: stderr.trim() });
}

/** The steps that make a node a member. */
export const joinSteps: readonly Step<JoinFacts>[] = [gate, syncCookie, reset, join, startApp, awaitJoined];

/**
 * Stops the broker, installs the cluster's Erlang cookie and starts the broker. The cookie passes from stdout to stdin,
 * never through argv, a local file or a log. Throws CheckFailed if it cannot be read or written.
 */
async function installCookie(context: NodeContext): Promise<void> {
  const { member, peers, engine } = context;
  const [from] = peers;
  if (from === undefined) return;
  const [target, source] = await Promise.all([inspectMachine(member, []), inspectMachine(from, [])]);
  if (target.cookie !== source.cookie) {
    await assertCookieCanChange(context);
    await engine.lock.check();
    await runJob(context, 'stop', member.service.stopArgv);
    await copyCookie({ from, sha256: source.fileCookie }, member);
    context.note(`now has the Erlang cookie of ${from.name}`);
  }
  // Also covers an earlier attempt that ended between stop and start.
  if ((await member.service.probe()).service !== 'active') await runJob(context, 'start', member.service.startArgv);
  await context.wait(async () => (await isApplicationRunning(member)) || 'RabbitMQ is starting', { every: 1000 });
}

/** Repeats the checks of the plan, because the old cookie is not kept. Throws Paused, and the error of a failed check. */
async function assertCookieCanChange(context: NodeContext): Promise<void> {
  const { member, peers, state } = context;
  await assertNoMember(context);
  for (const joining of await surveyJoiningNodes([member], peers)) {
    if (joining.problem !== undefined) throw joining.problem;
    if (joining.runs) await assertAlone(context);
    const blocker = cookieFindings(joining, true).find(({ level }) => level === 'blocker');
    if (blocker !== undefined) throw new Paused(state, messageOf(blocker), { node: member.name });
  }
}

/**
 * Copies the cookie between two machines through this one, verified against the hash that the source reports. Throws
 * CheckFailed and the errors of `runAsKeeper`.
 */
export async function copyCookie(
  { from, sha256 }: { readonly from: Member; readonly sha256: string | undefined },
  to: Member,
): Promise<void> {
  const read = await runAsKeeper(from.node, ['sh', '-c', readCookieScript], { deadline: 30_000 });
  if (read.code !== 0 || createHash('sha256').update(read.stdout).digest('hex') !== sha256) {
    const hint = read.stderr.trim() || 'The value received does not match the cookie file on that machine.';
    throw new CheckFailed(`the cookie of ${from.name} cannot be read`, { node: from.name, hint });
  }
  await writeCookie(to, read.stdout);
}

/** Replaces the cookie of a stopped node. Throws CheckFailed and the errors of `runAsKeeper`. */
export async function writeCookie(to: Member, cookie: string): Promise<void> {
  const argv = ['sh', '-c', writeCookieScript];
  const written = await runAsKeeper(to.node, argv, { input: cookie, deadline: 30_000 });
  if (written.code !== 0) {
    throw new CheckFailed(`the cookie cannot be written on the machine of ${to.name}`, {
      node: to.name,
      hint: written.stderr.trim(),
    });
  }
}

const readCookieScript = `${script('machines/broker/scripts/read-cookie.sh')}print_cookie || exit`;

// Writes atomically; the file is never readable by other users.
const writeCookieScript = `
umask 077; set -- "$cookie_file"
rm -f "$1.new" && cat > "$1.new" && chmod 400 "$1.new" && mv -f "$1.new" "$1"
`;

export const joinStates = joinSteps.map(({ state }) => state);

export const joinOverrides: DeclaredOverrides = {
  'data-loss': 'continue even if queues, users or virtual hosts of the node will be deleted',
  'version-skew': 'continue even if the node runs a different RabbitMQ series',
  ...nodeOverrides,
};
