import { commandToType } from '../../advice.js';
import { asRecord } from '../../api/shapes.js';
import { queueName } from '../../checks/message-parts.js';
import { hasStaleMirror } from '../../checks/mirrors.js';
import { runAsRoot } from '../../ssh/sudo.js';
import { makePlan } from '../engine/make-plan.js';
import { initialProgress } from '../engine/node-progress.js';
import { type NodePlan, nothingToDo } from '../engine/plan.js';
import type { Procedure } from '../engine/procedure.js';
import type { RunOptions } from '../engine/run-options.js';
import type { MemberSurvey, Survey } from '../engine/survey.js';
import { disk } from '../preflight/disk.js';
import { rollingChecks } from '../preflight/preflight.js';
import { ownInstallation, reach } from '../preflight/reach.js';
import { lasting } from '../preflight/stopping.js';
import { type Check, eachMember, type RunFinding, toVerdicts, type Verdict } from '../preflight/verdict.js';
import { isRamNode } from '../stop-cluster/procedure.js';
import { canDrainQueues } from './drain-queues.js';

/** Plans the nodes in stop order. If any node needs the upgrade, all of them are stopped. */
export const planAllAtOnce: Procedure['plan'] = async (cluster, { members }, options) => {
  let survey: Survey | undefined;
  const standing = (member: MemberSurvey, _: RunOptions, surveyed: Survey) => {
    survey = surveyed;
    // With custom commands, only the version shows that a broker is older than its files.
    const isCurrent =
      options.packages !== 'command' || member.overview?.rabbitmq_version === member.installed?.rabbitmq;
    return isCurrent ? initialProgress(member, options) : 'to-do';
  };
  const { plan, verdicts } = await makePlan(cluster, members, options, { checks: allAtOnceChecks, standing });
  if (nothingToDo(plan)) return { plan, verdicts };
  // The last node to stop starts first, and converts the shared tables: it needs a disc and the newest data format.
  const rank = (node: NodePlan) => (isRamNode(node.name, survey) ? 0 : node.standing === 'done' ? 2 : 1);
  const nodes = plan.nodes
    .toSorted((one, other) => rank(one) - rank(other))
    .map((node): NodePlan => {
      const [first] = onMachineOf(node.name, survey?.members ?? []);
      return { ...node, standing: 'to-do', ...(first && first.name !== node.name && { machineOf: first.name }) };
    });
  const details = nodes.flatMap(({ name, machineOf }) => [
    ...(isRamNode(name, survey)
      ? [`${name} is a RAM node: it stops before the disc nodes and starts after them.`]
      : []),
    ...(machineOf === undefined ? [] : [`${name} shares its machine with ${machineOf}.`]),
  ]);
  return { plan: { ...plan, nodes, details, alreadyDone: 0 }, verdicts };
};

/** Returns the members on a node's machine. The first one installs the packages and keeps the copy of the data. */
function onMachineOf(name: string, members: readonly MemberSurvey[]): readonly MemberSurvey[] {
  const sees = (one: string, other: string) =>
    members.some((member) => member.name === one && member.probe?.others?.includes(other));
  // A machine also sees the brokers in its containers, but they do not see each other.
  return members
    .filter((member) => member.name === name || (sees(name, member.name) && sees(member.name, name)))
    .toSorted((one, other) => Number(other.disk?.canBeKept === true) - Number(one.disk?.canBeKept === true));
}

/** One copy holds the data of all members on a machine. */
const diskOfMachines: Check = async (survey, options) => {
  const members = survey.members.map((member) => {
    if (member.disk?.data === undefined || !member.disk.canBeKept) return member;
    const others = onMachineOf(member.name, survey.members).filter((other) => other !== member);
    const taken = others.reduce((sum, other) => sum + (other.disk?.canBeKept ? (other.disk.data ?? 0) : 0), 0);
    return { ...member, disk: { ...member.disk, free: Math.max(0, member.disk.free - taken) } };
  });
  return disk({ ...survey, members }, options);
};

/** A broker that was started by hand can be upgraded if it runs from the package. */
const reachAndInstall: Check = async (survey, options) => {
  const byHand = survey.members.filter(({ probe }) => probe?.runner === 'itself' && options.packages !== 'command');
  const { found } = await eachMember(byHand, async ({ member, name, probe }) => {
    const [, pid = ''] = probe?.instance?.split(':') ?? [];
    const argv = ['sh', '-c', obstacleScript, 'rabbitctl', pid];
    const obstacle = (await runAsRoot(member.node.host, argv, { deadline: 60_000 })).stdout.trim();
    return obstacle === '' ? [] : [{ level: 'blocker', node: name, message: `${obstacle}. ${ownInstallation}` }];
  });
  return [...(await reach(survey, options)), ...toVerdicts('reach', found, '', false)];
};

const obstacleScript = `
if ! grep -qz '^ERL_LIBS=/usr/lib/rabbitmq/' "/proc/$1/environ"; then echo 'it does not run from the package rabbitmq-server'
elif [ ! -d /run/systemd/system ]; then echo 'its machine has no systemd, so rabbitctl cannot keep the package from starting a broker'
fi
`;

/** By default, a queue with stale mirrors stops with its leader and loses nothing. */
const promotion: Check = ({ queues = [] }) => {
  const found = queues
    .filter((queue) => asRecord(queue.effective_policy_definition)['ha-promote-on-shutdown'] === 'always')
    .filter(hasStaleMirror)
    .map(
      ({ vhost, name = '' }): RunFinding => ({
        level: 'blocker',
        message: `${queueName(vhost, name)} would lose messages: its policy promotes an unsynchronised mirror when the leader stops. Synchronise it: ${commandToType('sync_queue', [name], { vhost })}`,
      }),
    );
  return toVerdicts('mirrors', found, '', false);
};

/** These checks concern a cluster that serves with mixed versions, or with one node down. */
const rollingOnly = ['shape', 'versions', 'quorum', 'mirror-sync', 'initial-sync', 'capacity', 'partition-handling'];

export const allAtOnceChecks: Readonly<Record<string, Check>> = {
  ...Object.fromEntries(Object.entries(rollingChecks).filter(([name]) => !rollingOnly.includes(name))),
  ...{ reach: reachAndInstall, disk: diskOfMachines, mirrors: promotion, lasting, 'drain-queues': canDrainQueues },
};

/** The checks of a rolling upgrade. A lasting blocker advises --all-at-once if the same check passes with that option. */
export const rollingUpgradeChecks: Readonly<Record<string, Check>> = Object.fromEntries(
  Object.entries(rollingChecks).map(([name, check]) => [
    name,
    [...rollingOnly, 'reach', 'path', 'shared-packages'].includes(name)
      ? withAdvice(check, allAtOnceChecks[name])
      : check,
  ]),
);

function withAdvice(check: Check, counterpart: Check | undefined): Check {
  return async (survey, options) => {
    const verdicts = await check(survey, options);
    const isSolvable = (verdict: Verdict) =>
      verdict.level === 'blocker' &&
      verdict.lasting !== 'transient' &&
      !verdict.message.startsWith('could not be checked') &&
      !options.overrides.some((override) => override === verdict.override);
    if (!verdicts.some(isSolvable)) return verdicts;
    const remaining = await counterpart?.(survey, { ...options, kind: 'upgrade-all-at-once' });
    if (remaining?.some(({ level }) => level === 'blocker')) return verdicts;
    const how =
      options.commands === undefined
        ? commandToType('rolling-upgrade', ['plan'], { to: options.target, 'all-at-once': true })
        : 'add --all-at-once';
    const advice = `Or upgrade with one outage of the whole cluster: ${how}`;
    return verdicts.map((one) => (isSolvable(one) ? { ...one, message: `${one.message}\n${advice}` } : one));
  };
}
