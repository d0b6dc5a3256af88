import { commandToType } from '../../advice.js';
import type { MembershipSummary } from '../../checks/survey/queue-copies.js';
import { isUpgrade, type RunKind } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { counted } from '../../format/prose.js';
import type { Plan } from '../records/plan.js';
import { joinText, missingReplicasText } from './membership-text.js';
import { moveTexts } from '../../operations/move-messages/texts.js';
import { shardingTexts } from '../../operations/sharded-queue/texts.js';

/** The description, prompt and result messages of a kind of run. */
interface RunTexts {
  /** Describes the run before the confirmation prompt. */
  readonly course: (options: RunOptions, plan: Plan) => string;
  readonly question: (plan: Plan) => string;
  readonly nothing: (plan: Plan) => string;
  readonly done: (plan: Plan, closing?: MembershipSummary) => { readonly message: string; readonly hint?: string };
}

/** Returns the texts for a kind of run. */
export const runTextsOf = (kind: RunKind): RunTexts => textsByKind[kind];

const nameOf = ({ nodes }: Plan): string => nodes.map(({ name }) => name).join(' and ');

const nodesToDo = ({ nodes }: Plan): number => nodes.filter(({ standing }) => standing !== 'done').length;

const rolling = (verb: 'Upgrade' | 'Restart'): RunTexts => ({
  course: (options) => `Each node in turn: ${turnText(options)} ${endText(options)}`,
  question: (plan) => `${verb} ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}, one by one?`,
  nothing: () => 'every node has the target version and was started after its installation',
  done: () => ({ message: 'every node is done' }),
});

const textsByKind: Readonly<Record<RunKind, RunTexts>> = {
  upgrade: rolling('Upgrade'),
  'upgrade-all-at-once': {
    ...rolling('Upgrade'),
    course: (options) =>
      `While the cluster serves, the packages are downloaded${options.trial ? ' and tried,' : ''} and the definitions are exported. ${options.drainQueues ? 'Publishers are then blocked, and consumers empty the queues. ' : ''}Then the outage begins: all nodes are stopped, ${options.coldBackup ? 'backed up, ' : ''}upgraded and started, last down first (with Khepri: together). Transient messages in classic queues are lost. Once a node is up, there is no rollback. ${endText(options)}`,
    question: ({ nodes, cluster }) =>
      `Stop and upgrade ${counted(nodes.length, 'node')} of ${cluster}, all at once? The cluster will be unavailable to clients.`,
  },
  'upgrade-via': {
    ...rolling('Upgrade'),
    course: (options) =>
      `Each hop is a run of its own. It checks the cluster again${options.trial ? ' and tries its version in isolation' : ''}, and a new blocker pauses the upgrade before the hop changes a node. Each node in turn: ${turnText({ ...options, kind: 'upgrade' })} Your confirmation covers all steps.`,
    question: ({ cluster, options, way }) => {
      const outages = way?.steps.filter(({ state }) => state === 'migrate').length ?? 0;
      const closing =
        outages === 0 ? '' : ` The clients of ${counted(outages, 'virtual host')} will be kept out for a while.`;
      return `Take ${counted(way?.steps.length ?? 0, 'step')} to upgrade ${cluster} to ${options.target}?${closing}`;
    },
  },
  restart: {
    ...rolling('Restart'),
    course: (options) =>
      `Each node in turn: ${turnText(options)} ${endText(options)} A restart resets limits from set_vm_memory_high_watermark and set_disk_free_limit.`,
    question: (plan) =>
      `${plan.options.reboot ? 'Reboot' : 'Restart'} ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}, one by one?`,
    nothing: () => 'no node needs a restart',
  },
  backup: {
    course: (options) =>
      `First the definitions and configuration of all nodes are copied. Then each node in turn: ${turnText(options)} Finally, leaders are rebalanced and the cluster is compared with its current state.`,
    question: ({ nodes, cluster }) =>
      `Stop ${counted(nodes.length, 'node')} of ${cluster}, one by one, and copy the data?`,
    nothing: () => 'every node has already been copied',
    done: ({ options }) => ({ message: `the backup is in ${options.backupDir}` }),
  },
  restore: {
    course: ({ restores = [] }) =>
      [
        ...(restores.includes('data')
          ? ['The data of each node is replaced with the backup. No node is started.']
          : []),
        ...(restores.includes('definitions') ? ['Definitions are imported: nothing is deleted.'] : []),
        ...(restores.includes('configuration')
          ? ['Files are written; they take effect at the next start. No node is restarted.']
          : []),
      ].join(' '),
    question: ({ options, cluster }) => `Restore ${(options.restores ?? []).join(' and ')} of ${cluster}?`,
    nothing: () => 'everything in the backup is already in place',
    done: ({ options }) => ({
      message: `${(options.restores ?? []).join(' and ')}: everything in the backup is in place`,
      ...(options.restores?.includes('configuration') && {
        hint: `The files take effect at the next start of each node. To restart the nodes one by one: ${commandToType('rolling-restart')}`,
      }),
    }),
  },
  'migrate-queues': {
    course: () => 'If the run stops, any machine can resume or abort it.',
    question: ({ toDo }) =>
      toDo?.includes('lock-out') ? 'Disconnect the clients and move the messages?' : 'Create the new virtual host?',
    nothing: () => 'no selected queue can become a quorum queue',
    done: () => ({ message: 'the migration was already complete' }),
  },
  'restart-node': {
    ...rolling('Restart'),
    course: (options) => `The node is ${turnText(options)} ${endText(options)}`,
    question: (plan) => `Restart ${nameOf(plan)} of ${plan.cluster}?`,
    done: (plan) => ({ message: `${nameOf(plan)} was restarted, and its replicas have caught up` }),
  },
  ...shardingTexts,
  'move-messages': moveTexts,
  'drain-node': {
    course: () =>
      'The node is checked and drained: its clients are disconnected and leaders move to the other nodes. It keeps running and stays drained until you revive it.',
    question: (plan) => `Drain ${nameOf(plan)} of ${plan.cluster}?`,
    nothing: (plan) => `${nameOf(plan)} is already drained. ${reviveHint(plan)}`,
    done: (plan) => ({
      message: `${nameOf(plan)} is drained, as confirmed by every other node`,
      hint: reviveHint(plan),
    }),
  },
  'create-cluster': {
    course: (options, plan) => joinText(plan) + setupText(options),
    question: (plan) => {
      const joining = plan.nodes.filter(({ standing }) => standing !== 'done').map(({ name }) => name);
      const all = [...plan.members, ...plan.nodes.map(({ name }) => name)];
      if (joining.length === 0)
        return `${all.join(', ')} already form a cluster. Run the remaining steps: ${plan.toDo?.join(', ')}?`;
      if (plan.options.install) return `Install RabbitMQ on ${joining.join(' and ')}, and create the cluster?`;
      return `Create a cluster of ${all.join(' and ')}, and delete all data on ${joining.join(' and ')}?`;
    },
    nothing: (plan) =>
      `${plan.members.join(' and ')} and ${nameOf(plan)} already form a cluster, according to its members`,
    done: (plan, closing) => ({
      message: `${[...new Set([...plan.members, ...plan.nodes.map(({ name }) => name)])].join(', ')} form a cluster, as confirmed by each node`,
      ...(missingReplicaHints(closing).length > 0 && { hint: missingReplicaHints(closing).join('\n') }),
    }),
  },
  'stop-cluster': {
    course: () =>
      'Each node in turn is stopped through its service; its machine and the running nodes must confirm that it is down. The stop order is recorded on every machine. No client can use the cluster until it is started again (start-cluster).',
    question: (plan) =>
      `Stop all ${counted(plan.members.length, 'node')} of ${plan.cluster}? It will be unavailable to clients.`,
    nothing: (plan) => `${everyNode(plan)} is already stopped. ${startText()}`,
    done: (plan) => ({
      message: `all ${counted(plan.members.length, 'node')} are stopped: ${plan.members.join(', ')}`,
      hint: `${startText()}\n${noForceText}`,
    }),
  },
  'start-cluster': {
    course: (_, plan) =>
      nodesToDo(plan) === 0
        ? 'No node needs a start. This run removes the marker files of the restore, and the lock that the backup left in the data.'
        : 'Nodes that are down are started through their services. Once they are up, every node must see all the others, and the cluster is compared with its state before the stop.',
    question: (plan) =>
      nodesToDo(plan) === 0
        ? `Finish the restore of ${plan.cluster}?`
        : `Start ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}?`,
    nothing: (plan) => `${everyNode(plan)} is already running`,
    done: (plan) => ({ message: `${counted(plan.nodes.length, 'node')} running, and each sees all members` }),
  },
  'remove-node': {
    course: () =>
      'Replicas of queues and streams are removed from the node. It is drained and stopped, leaves the cluster and is reset; a dead node is forgotten by the others. Finally, no other node may still refer to it.',
    question: (plan) => `Remove ${nameOf(plan)} from ${plan.cluster}, and delete all data on the node?`,
    nothing: (plan) => `${nameOf(plan)} is not a member of ${plan.cluster}`,
    done: (plan) => ({ message: `${nameOf(plan)} is no longer a member, and no other node refers to it` }),
  },
  'replace-node': {
    course: ({ syncCookie }, plan) =>
      `${joinsFirst(plan) ? `The new node is ${syncCookie === true ? 'given the Erlang cookie of the cluster, ' : ''}stopped, reset, joined to the cluster and started.` : 'The new node is already a member.'} It gets a replica of each quorum queue and stream on the old node. Once these are in sync, the old node loses its replicas, is drained and stopped, and leaves; if it is down, the others forget it.`,
    question: (plan) =>
      `Replace ${plan.nodes[1]?.name} of ${plan.cluster} with ${plan.nodes[0]?.name}, and delete all data on ${joinsFirst(plan) ? 'both' : plan.nodes[1]?.name}?`,
    nothing: (plan) => `${plan.nodes[0]?.name} is already a member, and ${plan.nodes[1]?.name} has already left`,
    done: (plan) => ({
      message: `${plan.nodes[0]?.name} has replaced ${plan.nodes[1]?.name}, and no other node refers to the old node`,
      hint: 'Point your clients to the new node, and update any settings on the other nodes that name the old one',
    }),
  },
  'repair-node': {
    course: ({ repair }) => repairCourses[repair?.remedy ?? 'start'],
    question: (plan) => `Repair ${nameOf(plan)} of ${plan.cluster}?`,
    nothing: (plan) => `${nameOf(plan)} is a running member, and shows no incident`,
    done: (plan) => ({ message: `${nameOf(plan)} is a running member again` }),
  },
  'add-node': {
    course: ({ withReplicas }, plan) =>
      [
        ...(joinsFirst(plan) ? [joinText(plan)] : ['The node is already a member and keeps running.']),
        ...(withReplicas === true
          ? ['It gets a replica of each quorum queue and stream.']
          : plan.replicasMissing
            ? [
                `It gets no replicas of the quorum queues and streams (${plan.replicasMissing}) automatically: --with-replicas adds all of them.`,
              ]
            : []),
      ].join(' '),
    question: (plan) =>
      joinsFirst(plan)
        ? plan.options.install
          ? `Install RabbitMQ on ${nameOf(plan)}, and add it to ${plan.cluster}?`
          : `Add ${nameOf(plan)} to ${plan.cluster}, and delete all data on the node?`
        : `Give ${nameOf(plan)} the replicas that it lacks (${plan.replicasMissing})?`,
    nothing: (plan) => `${nameOf(plan)} is already a member, and every other member sees it running`,
    done: (plan, closing) => ({
      message: `${nameOf(plan)} is a member: all members see the same cluster`,
      hint: [
        ...missingReplicaHints(closing),
        `Clients do not know ${nameOf(plan)} yet: add it to their settings.`,
      ].join('\n'),
    }),
  },
};

const repairCourses = {
  start: 'The node is started with its data. Nothing is lost.',
  restart:
    'The definitions of each side that runs are saved. The node is stopped, and its data is copied. Its clients are disconnected, and queues that need it are unavailable meanwhile. It then starts with the database of the other side.',
  rejoin:
    'The node is stopped, and the others forget it if they still list it. Its data is moved aside. It then starts empty, joins the cluster and gets its replicas.',
} as const;

/** True if the plan's first node is not yet a member. */
const joinsFirst = ({ nodes, afterwards }: Plan): boolean =>
  afterwards?.membersBefore.includes(nodes[0]?.name ?? '') !== true;

const missingReplicaHints = (closing: MembershipSummary | undefined): readonly string[] =>
  (closing?.missing ?? []).map(missingReplicasText);

const startText = (): string => `To start it again, from any machine: ${commandToType('start-cluster')}`;

const noForceText = 'Do not use force_boot: start-cluster begins with the node that stopped last.';

/** Describes the setup of a new cluster after its nodes have joined. */
function setupText({ clusterName, definitions, admin, guest = 'keep' }: RunOptions): string {
  const steps = [
    ...(clusterName === undefined ? [] : [`is named ${clusterName}`]),
    ...(definitions === undefined ? [] : [`gets the definitions from ${definitions}`]),
    ...(admin === undefined ? [] : [`gets the administrator ${admin}`]),
    ...(guest === 'keep' ? [] : [guest === 'delete' ? 'has its guest user deleted' : 'gets a new password for guest']),
  ];
  return steps.length === 0 ? '' : ` Then the cluster ${steps.join(', ')}.`;
}

const reviveHint = (plan: Plan): string =>
  `To return it to service: ${commandToType('revive', [], { node: nameOf(plan) })}`;

/** Describes a node's turn in one sentence. */
function turnText(options: RunOptions): string {
  const { kind, hookBefore, hookAfter, coldBackup, backupDir, soak, canary } = options;
  const steps = [
    'checked',
    ...(hookBefore === undefined ? [] : ['your hook']),
    'drained',
    'stopped',
    ...(coldBackup && backupDir !== undefined ? ['backed up'] : []),
    ...(isUpgrade(kind) ? ['upgraded'] : []),
    ...(options.hookStopped === undefined ? [] : ['your hook (RabbitMQ and Erlang are held)']),
    ...(options.put === undefined ? [] : ['given the file']),
    ...(options.reboot ? ['rebooted'] : []),
    'started',
    'monitored until its replicas have caught up',
    ...(hookAfter === undefined ? [] : ['your hook']),
    ...(soak > 0 ? [`watched for ${soak} s`] : []),
  ];
  const stop = canary === undefined ? '' : ` After ${counted(canary, 'node')} the run pauses for confirmation.`;
  return `${steps.join(', ')}.${stop}`;
}

function endText({ kind, featureFlags, khepri, hold }: RunOptions): string {
  const flags = {
    ask: 'disabled feature flags are listed, and enabled if you confirm',
    enable: 'disabled feature flags are enabled',
    leave: 'feature flags are left as they are',
  }[featureFlags];
  const parts = [
    ...(isUpgrade(kind) ? [flags + (khepri ? ', khepri_db too' : '')] : []),
    'leaders are rebalanced',
    'the cluster is compared with its current state',
    ...(hold ? ['the package stays held'] : []),
  ];
  return `Finally, ${parts.join('; ')}.`;
}

const everyNode = ({ cluster, members, membersUnknown }: Plan): string =>
  membersUnknown ? `every named node of ${cluster} (${members.join(', ')})` : `every node of ${cluster}`;
