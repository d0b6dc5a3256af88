import type { StopKind } from '../../cluster/stored-runs/run-kind.ts';
import { counted } from '../../format/prose.ts';
import { leadersText, oneAtATime, type RunTexts } from '../../runs/progress/run-texts.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

export const stopTexts: RunTexts = {
  subject: oneAtATime,
  nodeProgress: (node) => (node.standing === 'done' ? 'already down' : leadersText(node)),
  course: () =>
    'Each node in turn is stopped through its service; its machine and the running nodes must confirm that it is down. The stop order is recorded on every machine. No client can use the cluster until it is started again (start-cluster).',
  question: (plan) =>
    `Stop all ${counted(plan.members.length, 'node')} of ${plan.cluster}? It will be unavailable to clients.`,
  nothing: (plan) => `${everyNode(plan)} is already stopped. ${startText()}`,
  done: (plan) => ({
    message: `all ${counted(plan.members.length, 'node')} are stopped: ${plan.members.join(', ')}`,
    hint: `${startText()}\n${noForceText}`,
  }),
  noRun: () => noRecordHint('stop-cluster'),
};

const startText = (): string => `To start it again, from any machine: ${commandToType('start-cluster')}`;

const noForceText = 'Do not use force_boot: start-cluster begins with the node that stopped last.';

export const everyNode = ({ cluster, members, membersUnknown }: Plan): string =>
  membersUnknown ? `every named node of ${cluster} (${members.join(', ')})` : `every node of ${cluster}`;

/** A new run detects the work that is already done. */
export const noRecordHint = (command: StopKind): string =>
  `While a cluster is stopped, only the machine that started a run has a record of it. Start a new run: ${commandToType(command)}`;
