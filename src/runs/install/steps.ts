import { explainFailedBoot } from '../../checks/facts/failed-boot.ts';
import { messageOf } from '../../checks/finding.ts';
import { readLogTail } from '../../checks/machine/machine-inspection.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { inspectMachine } from '../../checks/survey/joining-and-leaving.ts';
import type { NodeState } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed } from '../../errors.ts';
import { packageSpec } from '../../machines/packages/apt.ts';
import { countQuestion } from '../../queues/message-counts.ts';
import { wrapAsRabbitmq } from '../../ssh/sudo.ts';
import { isAccepted } from '../engine/consent.ts';
import { runJob } from '../engine/job.ts';
import { type NodeContext, nodeConditions, type Step, type Turn } from '../engine/node-turn.ts';
import { withTimeLimit } from '../engine/wait-until.ts';
import { copyCookie, isRamNode, type JoinFacts, readJoinFacts } from '../membership/join-steps.ts';
import { readLiveCopies } from '../membership/leave-steps.ts';
import { runStepTool } from '../steps/node-tool.ts';
import { secretHider } from '../trial/config-files.ts';
import { readConfiguration } from './configuration.ts';
import { applyFiles, readFiles } from './files.ts';
import { createLogin } from './first-node.ts';
import {
  addHostScript,
  claimScript,
  configuredScript,
  firstStartScript,
  installScript,
  planHostNames,
  readMachine,
  releaseScript,
  runScript,
  type Stage,
  scriptArgv,
  stages,
} from './machine.ts';
import { inspectAll, readTemplates } from './plan.ts';

export interface InstallFacts extends JoinFacts {
  /** Undefined if this run has no claim on the machine. */
  readonly stage: Stage | undefined;
}

/** The turn of a bare machine: the installation, then the steps of `join`. The first node of a new cluster has no join. */
export function installTurn(join?: Turn<JoinFacts>): Turn<InstallFacts> {
  const rest = join?.steps.flatMap(afterInstallation) ?? [step('create-login', undefined, createLogin)];
  return {
    steps: [
      ...rest.filter(({ state }) => state === 'gate'),
      step('host-names', 'installed', limited(addHostNames)),
      step('install', 'installed', install),
      step('configure', 'configured', limited(configure)),
      step('start', undefined, start),
      ...rest.filter(({ state }) => state !== 'gate'),
    ],
    look: readInstallFacts,
    isBegun: ({ isMember, stage }) => isMember || stage !== undefined,
    touchesIn: 'host-names',
    stopped: async ({ context: { state } }) => conditions[state] ?? nodeConditions[state],
  };
}

const conditions: Partial<Record<NodeState, string>> = {
  install: 'the node has never started; its packages may be partly installed',
  start: 'the node is installed and configured, but may not be running',
  reset: 'the node is installed and not a member; it may be stopped',
};

/** Asks the machine and the members how far the node is. */
export async function readInstallFacts(context: NodeContext): Promise<InstallFacts> {
  const { engine, member } = context;
  const { claim } = await readMachine(member);
  const stage = claim?.run === engine.run && claim.node === member.name ? claim.stage : undefined;
  return { stage, ...(engine.cluster.awaitsInstall ? { isMember: false, runs: false } : await readJoinFacts(context)) };
}

function step(state: NodeState, doneAt: Stage | undefined, perform: Step['perform']): Step<InstallFacts> {
  const later: readonly unknown[] = doneAt === undefined ? [] : stages.slice(stages.indexOf(doneAt));
  return { state, perform, isDone: ({ isMember, stage }) => isMember || later.includes(stage) };
}

function limited(perform: Step['perform']): Step['perform'] {
  return (context) => withTimeLimit(context.engine.clock, context.timeout, perform(context));
}

/** Adjusts a step of the join. With the members' peer discovery settings, a node can join during its first start. */
function afterInstallation(original: Step<JoinFacts>): readonly Step<JoinFacts>[] {
  const applies = async (context: NodeContext) => !(await readJoinFacts(context)).isMember;
  const after = (first: Step['perform']) => (context: NodeContext) =>
    first(context).then(() => original.perform(context));
  switch (original.state) {
    case 'sync-cookie':
      return [];
    case 'reset':
      return [{ ...original, applies, perform: after(checkBeforeReset) }];
    case 'join':
      return [{ ...original, applies }];
    case 'start-app':
      return [{ ...original, isDone: () => false, applies: isUnfinished, perform: after(finishFirstStart) }];
    case 'await-rejoin':
      return [{ ...original, perform: after(releaseClaims) }];
    default:
      return [original];
  }
}

/** The first arguments of the scripts that check the claim. */
export const ownerOf = ({ engine, member }: NodeContext): readonly string[] => [engine.run, member.name];

async function claimMachine(context: NodeContext): Promise<void> {
  await context.engine.lock.check();
  await runScript(context.member, 'cannot be installed', claimScript, ownerOf(context));
}

async function addHostNames(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  await claimMachine(context);
  const inspected = await inspectAll(engine);
  const machines = inspected.map(({ machine }) => machine);
  const plans = machines.filter(({ node }) => node === member.name).map((own) => planHostNames(own, machines));
  throwBlockers(
    context,
    plans.flatMap(({ findings }) => findings),
  );
  // Later nodes stay untouched until their turn.
  const earlier = inspected.slice(0, inspected.findIndex((each) => each.member === member) + 1);
  const joined = engine.plan.nodes.filter(({ standing }) => standing === 'done').map(({ name }) => name);
  for (const { member: other } of inspected.filter(
    (each) => earlier.includes(each) || joined.includes(each.member.name),
  )) {
    for (const { address, host } of plans.flatMap(({ entries }) => entries).filter(({ node }) => node === other.name)) {
      await runScript(other, 'cannot change /etc/hosts', addHostScript, [address, host]);
      context.note(`added ${address} ${host} to /etc/hosts on the machine of ${other.name}`);
    }
  }
}

async function install(context: NodeContext): Promise<void> {
  const { held, packages } = context.plan;
  const args = [...ownerOf(context), held ? 'hold' : 'free', ...packages.map(packageSpec)];
  await runJob(context, 'install', scriptArgv(installScript, args));
}

/** Reads the members' files again, because the plan must not store them. */
async function configure(context: NodeContext): Promise<void> {
  const { member, peers } = context;
  await claimMachine(context);
  const [machine, templates] = await Promise.all([
    readMachine(member),
    inspectAll({ members: peers, outsiders: [] }).then(readTemplates),
  ]);
  const { actions, findings, lines } = await readConfiguration(member, machine, templates);
  throwBlockers(context, findings);
  await applyFiles(member, actions);
  for (const line of lines) context.note(line);
  const [from] = peers;
  if (from === undefined) await runScript(member, 'cannot create the Erlang cookie', newCookieScript, []);
  else await copyCookie({ from, sha256: (await inspectMachine(from, [])).fileCookie }, member);
  await runScript(member, 'cannot record its progress', configuredScript, ownerOf(context));
}

// The cookie that Erlang would generate is weak, and later Debian packages replace it.
const newCookieScript = wrapAsRabbitmq(`
umask 277; cd /var/lib/rabbitmq || exit
[ -s .erlang.cookie ] || { rm -f .erlang.cookie && od -An -N32 -tx1 /dev/urandom | tr -d ' \\n' >.erlang.cookie; }
`);

function throwBlockers({ member }: NodeContext, findings: readonly RunFinding[]): void {
  const messages = findings.filter(({ level }) => level === 'blocker').map(messageOf);
  if (messages.length > 0) throw new CheckFailed(messages.join('\n'), { node: member.name });
}

async function start(context: NodeContext): Promise<void> {
  const { member } = context;
  try {
    await runJob(context, 'start', scriptArgv(firstStartScript, ownerOf(context)));
  } catch (cause) {
    if (!(cause instanceof CheckFailed)) throw cause;
    const log = await readLogTail(member.node);
    const files = [...(await readFiles(member, 'rabbitmq'))].map(([path, { content }]) => ({ path, content }));
    const reason = secretHider(files, {}, [])(explainFailedBoot(log).reason ?? cause.hint ?? cause.message);
    const hint = `${reason}\nIts logs are in /var/log/rabbitmq. Correct the files on its machine: a resumed run keeps them.`;
    throw new CheckFailed(`${member.name} does not start`, { node: member.name, hint, cause });
  }
}

/** The ports can be tested only now. A node that has run alone may have received messages, for example during a pause. */
async function checkBeforeReset(context: NodeContext): Promise<void> {
  const { member, peers, engine } = context;
  const node = member.name;
  const { port } = await inspectMachine(member, []);
  const inbound = await Promise.all(peers.map((peer) => inspectMachine(peer, [{ name: node, port }])));
  const outbound = await inspectMachine(
    member,
    inbound.map((view) => ({ name: view.member.name, port: view.port })),
  );
  for (const view of [...inbound, outbound]) {
    const unreached = [...view.unknown, ...view.closed].join(', ');
    const hint = 'Nodes need 4369 (epmd) and 25672 both ways. Check the firewalls.';
    if (unreached !== '')
      throw new CheckFailed(`the machine of ${view.member.name} cannot reach ${unreached}`, { node, hint });
  }
  const { overrides } = engine.plan.options;
  if (overrides.includes('data-loss')) return;
  const { code, stdout } = await member.node.tool('rabbitmqctl', ['eval', countMessages], {
    deadline: context.timeout * 1000,
  });
  if (code === 0 && stdout.trim() === '0') return;
  const problem =
    code === 0 ? `has received messages since its first start (${stdout.trim()})` : 'cannot count its messages';
  const findings = [`${node} ${code === 0 ? 'has received messages since its first start' : problem}`];
  const accept = { override: 'data-loss', findings, lead: 'To delete them' };
  if (!isAccepted(engine, accept))
    throw new CheckFailed(`${node} ${problem}, and joining would delete them`, { node, accept });
}

// If the application is stopped, an earlier attempt has passed this check.
const countMessages = `Count = ${countQuestion},
  lists:sum([list_to_integer(hd(Count(Queue))) || rabbit:is_running(), Queue <- rabbit_amqqueue:list()]).`.replace(
  /\n\s*/g,
  ' ',
);

/** The change of type resets the node, so one that clients have already given a queue stays a disc node. */
const needsRamType = async (context: NodeContext): Promise<boolean> =>
  context.engine.plan.options.ram === true &&
  !(await isRamNode(context)) &&
  (await readLiveCopies(context)).length === 0;

const isUnfinished = async (context: NodeContext): Promise<boolean> =>
  !(await readJoinFacts(context)).runs || needsRamType(context);

/** A node that joined through peer discovery may still be booting, and is a disc node. */
async function finishFirstStart(context: NodeContext): Promise<void> {
  const { member } = context;
  if ((await member.service.probe()).service !== 'active') await runJob(context, 'start', member.service.startArgv);
  if (!(await needsRamType(context))) return;
  await runStepTool(context, member, 'rabbitmqctl', 'stop_app');
  // A client may have declared a queue before the stop.
  if (await needsRamType(context)) await runStepTool(context, member, 'rabbitmqctl', 'change_cluster_node_type', 'ram');
}

/** Includes the first node of a new cluster, whose claim must outlast its own turn. */
async function releaseClaims({ engine, member, peers }: NodeContext): Promise<void> {
  const first = peers.filter(({ name }) => name === engine.plan.nodes[0]?.name);
  for (const each of [member, ...first])
    await runScript(each, 'cannot be released', releaseScript, [engine.run, each.name]);
}

export const installStates = ['host-names', 'install', 'configure', 'start', 'stop'] as const;
