import { isAccepted } from '../../runs/engine/consent.ts';
import { nodeNames, type RunTexts } from '../../runs/progress/run-texts.ts';
import { commandToType } from '../../text/advice.ts';
import type { RepairPlan } from './options.ts';
import { oldCookie } from './shut-out.ts';

export const repairTexts: RunTexts<RepairPlan> = {
  subject: nodeNames,
  course: ({ repair }) => repairCourses[repair?.inPlace ? 'in-place' : (repair?.remedy ?? 'start')],
  question: (plan) => `Repair ${nodeNames(plan)} of ${plan.cluster}?`,
  nothing: (plan) => `${nodeNames(plan)} is a running member, and shows no incident`,
  done: (plan) => ({
    message: `${nodeNames(plan)} ${plan.options.repair?.remedy === 'rebuild-dead' ? 'has its replicas' : 'is a running member'} again`,
  }),
};

const repairCourses = {
  start: 'The node is started with its data. Nothing is lost.',
  restart:
    'The definitions of each side that runs are saved. The node is stopped, and its data is copied. Its clients are disconnected, and queues that need it are unavailable meanwhile. It then starts with the database of the other side.',
  rejoin:
    'The node is stopped, and the others forget it if they still list it. Its data is moved aside. It then starts empty, joins the cluster and gets its replicas.',
  'in-place':
    'RabbitMQ is stopped on the node, and its container keeps running. Its data is copied, and the others forget it. It is then reset, joins the cluster and gets its replicas.',
  'rebuild-all':
    'The node is stopped, and its quorum queues remove their replicas on it. Only the data of these queues is moved aside: its classic queues and streams stay. It then starts, and gets new replicas from the others.',
  'rebuild-dead':
    'The node stays in service. The files of its dead replicas are kept aside. Each of these queues then removes its replica on the node, and gets a new one from the others. A replica of a deleted queue is only removed.',
} as const;

const goneNames = ({ options }: RepairPlan): string => options.gone?.join(' and ') ?? '';

export const neverReturn = (gone: readonly string[]): string =>
  `${gone.join(' and ')} must never return with the old data: that would start a second cluster with the same queues. With the Erlang cookie of the survivor, it would also erase confirmed messages there.`;

export const stopAgents = (node: string): string =>
  `If Puppet or Chef manages ${node}, stop its agent first: when the Erlang cookie has changed, it erases the node's data.`;

export const survivorTexts: RunTexts<RepairPlan> = {
  subject: nodeNames,
  course: ({ overrides }) =>
    `The node is stopped, and its data is copied. Its clients are disconnected, and its transient queues and messages are lost. It then starts alone${overrides.includes('old-cookie') ? '' : ' with a new Erlang cookie'}, forgets the other members, and becomes the only replica of its quorum queues and streams. The run names the queues and streams that RabbitMQ cannot recover.`,
  question: (plan) => `Give up ${goneNames(plan)} for good, and make ${nodeNames(plan)} a cluster of one?`,
  nothing: (plan) => `${nodeNames(plan)} is a cluster of one, and no queue waits for ${goneNames(plan)}`,
  done: (plan) => ({
    message: `${nodeNames(plan)} is a cluster of one`,
    hint: [
      neverReturn(plan.options.gone ?? []),
      isAccepted({ plan }, oldCookie)
        ? 'It still has its old cookie, so keep the machines of the lost nodes off.'
        : "Its new cookie shuts the lost nodes out. If a tool manages the cookie file, give it the new cookie before it runs again, also on the machines that you add: Puppet and Chef would erase the node's data.",
      'Each queue now has one replica. Add machines that have no data, or remove these nodes from the config file:',
      ...(plan.options.gone ?? []).map(
        (name) =>
          `  ${commandToType('add-node', [name], { node: nodeNames(plan), 'with-replicas': true, 'sync-cookie': true })}`,
      ),
    ].join('\n'),
  }),
};
