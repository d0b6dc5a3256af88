import type { ManagementApi } from '../../api/management-api.ts';
import { asRecord } from '../../api/shapes.ts';
import { CheckFailed } from '../../errors.ts';
import { ownInstallation } from '../../machines/packages/package-manager.ts';
import { type CountedQueue, type CountRequest, countMessages } from '../../queues/message-counts.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandToType } from '../../text/advice.ts';
import { joinQueueNames, joinTexts, queueName, queueSubjects } from '../finding.ts';
import { hasStaleMirror } from '../queue-health/mirrors.ts';
import type { MemberSurvey } from '../survey/survey.ts';
import { disk } from './capacity.ts';
import { reach } from './reach.ts';
import { answeringMembers, blocker, type Check, eachMember, type RunFinding, toVerdicts } from './verdict.ts';

/** Returns the members on a node's machine. The first one installs the packages and keeps the copy of the data. */
export function onMachineOf(name: string, members: readonly MemberSurvey[]): readonly MemberSurvey[] {
  const sees = (one: string, other: string) =>
    members.some((member) => member.name === one && member.probe?.others?.includes(other));
  // A machine also sees the brokers in its containers, but they do not see each other.
  return members
    .filter((member) => member.name === name || (sees(name, member.name) && sees(member.name, name)))
    .toSorted((one, other) => Number(other.disk?.canBeKept === true) - Number(one.disk?.canBeKept === true));
}

/** One copy holds the data of all members on a machine. Of moved data, it holds only the first member's. */
export const diskOfMachines: Check = async (survey, options) => {
  const members = survey.members.map((member) => {
    if (member.disk?.moved !== undefined && onMachineOf(member.name, survey.members)[0] !== member)
      return { ...member, disk: { ...member.disk, moved: undefined } };
    if (member.disk?.data === undefined || !member.disk.canBeKept) return member;
    const others = onMachineOf(member.name, survey.members).filter((other) => other !== member);
    const taken = others.reduce((sum, other) => sum + (other.disk?.canBeKept ? (other.disk.data ?? 0) : 0), 0);
    return { ...member, disk: { ...member.disk, free: Math.max(0, member.disk.free - taken) } };
  });
  return disk({ ...survey, members }, options);
};

/** A broker that was started by hand can be upgraded if it runs from the package. */
export const reachAndInstall: Check = async (survey, options) => {
  const byHand = survey.members.filter(({ probe }) => probe?.runner === 'itself' && options.packages !== 'command');
  const { found } = await eachMember(byHand, async ({ member, name, probe }) => {
    const [, pid = ''] = probe?.instance?.split(':') ?? [];
    const argv = ['sh', '-c', obstacleScript, 'rabbitctl', pid];
    const { stdout, stderr, code } = await runAsRoot(member.node.host, argv, { deadline: 60_000 });
    if (code !== 0)
      throw new CheckFailed(`the process of ${name} cannot be inspected`, { node: name, hint: stderr.trim() });
    const obstacle = stdout.trim();
    return obstacle === '' ? [] : [{ ...blocker(obstacle, '. ', ownInstallation), node: name }];
  });
  return [...(await reach(survey, options)), ...toVerdicts('reach', found, '', false)];
};

const obstacleScript = `
if ! grep -qz '^ERL_LIBS=/usr/lib/rabbitmq/' "/proc/$1/environ"; then echo 'it does not run from the package rabbitmq-server'
elif [ ! -d /run/systemd/system ]; then echo 'its machine has no systemd, so rabbitctl cannot keep the package from starting a broker'
fi
`;

/** By default, a queue with stale mirrors stops with its leader and loses nothing. */
export const promotion: Check = ({ queues = [] }) => {
  const atRisk = queues
    .filter((queue) => asRecord(queue.effective_policy_definition)['ha-promote-on-shutdown'] === 'always')
    .filter(hasStaleMirror);
  const found = atRisk.slice(0, 5).map(({ vhost, name = '' }) => {
    const problem = `${queueName(vhost, name)} would lose messages: its policy promotes an unsynchronised mirror when the leader stops`;
    return blocker(problem, '. ', `Synchronise it: ${commandToType('sync_queue', [name], { vhost })}`);
  });
  const others = `the same applies to ${joinQueueNames(atRisk.slice(5))}`;
  if (atRisk.length > 5) found.push({ ...blocker(others), objects: queueSubjects(atRisk) });
  return toVerdicts('mirrors', found, '', false);
};

/** Consumers do not empty a stream. A queue of unknown length counts as filled. */
export async function filledQueues(
  api: ManagementApi,
  sources: Pick<CountRequest, 'node' | 'sleep'>,
): Promise<readonly CountedQueue[]> {
  const queues = await countMessages(api, { ...sources, withConsumers: true, only: ({ type }) => type !== 'stream' });
  return queues.filter(({ messages }) => messages !== 0);
}

export const queuesWithLengths = (queues: readonly CountedQueue[]): string =>
  joinTexts(queues, ({ vhost, name, messages }) => `${queueName(vhost, name)} (${messages ?? 'length unknown'})`);

/** Checks that publishers can be blocked and admitted again, and that each filled queue has a consumer. */
export const canDrainQueues: Check = async ({ members, queues }, options) => {
  const [via] = answeringMembers(members);
  if (options.drainQueues !== true || via === undefined) return [];
  const noLimit = 'its disk_free_limit is unknown, and --drain-queues needs it to block publishers';
  const found = answeringMembers(members)
    .filter(({ disk }) => typeof disk?.freeLimit !== 'number')
    .map(
      ({ name }): RunFinding => ({
        ...blocker(noLimit, '. ', 'Stop the publishers yourself, and omit --drain-queues'),
        node: name,
      }),
    );
  const filled = await filledQueues(via.member.node.api, { node: via.member.node });
  const unknown = filled.filter(
    ({ messages, consumers }) => typeof messages !== 'number' || typeof consumers !== 'number',
  );
  if (unknown.length > 0) {
    const problem = `--drain-queues needs the number of messages and consumers, and these queues did not report it to the node tool: ${queuesWithLengths(unknown)}`;
    found.push({
      ...blocker(problem, '. ', 'Try again when these queues run, or omit --drain-queues'),
      unchecked: true,
    });
  }
  const unread = filled.filter((queue) => queue.consumers === 0 && !unknown.includes(queue));
  if (unread.length > 0) {
    const problem = `these queues have messages and no consumer, so they will not become empty: ${queuesWithLengths(unread)}`;
    found.push({ ...blocker(problem, '. ', 'Start their consumers'), override: 'queued-messages' });
  }
  return toVerdicts('drain-queues', found, 'every queue with messages has a consumer', queues !== undefined);
};
