import { commandToType, lines, restartSteps } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import {
  type HealthFinding,
  type HealthNote,
  joinNames,
  joinQueueNames,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  queueSubjects,
} from '../finding.ts';
import { type Difference, isStreamCoordinator, type Kind } from './ask-node.ts';
import { groupTitle } from './raft-groups.ts';

type Seen = Difference & { readonly node: string };
type Group = readonly [Seen, ...Seen[]];

/** Several nodes report these alike. */
const clusterWide: readonly Kind[] = [
  'homeless',
  'left_stream',
  'former_replica',
  'former_stream',
  'former_coordinator',
  'former_group',
  'group_gap',
];

/** Makes one finding or note for each kind of difference and node, and for each other Raft group. */
export function describeDifferences(all: readonly Seen[]): Outcome {
  const groups = new Map<string, Map<string, Seen>>();
  for (const one of all) {
    const key = `${one.kind} ${clusterWide.includes(one.kind) ? one.detail : one.node} ${one.kind.includes('group') ? one.name : ''}`;
    groups.set(key, (groups.get(key) ?? new Map()).set(objectKey(one), one));
  }
  return mergeOutcomes(
    [...groups.values()].flatMap((group) => {
      const [first, ...rest] = [...group.keys()].toSorted().flatMap((key) => group.get(key) ?? []);
      return first !== undefined && Object.hasOwn(texts, first.kind) ? texts[first.kind]([first, ...rest], first) : [];
    }),
  );
}

const about = (group: Group) => ({
  check: 'inventory' as const,
  ...(!clusterWide.includes(group[0].kind) && { node: group[0].node }),
  ...(group.some(({ vhost }) => vhost !== '') && { objects: queueSubjects(group) }),
});

const warning = (group: Group, problem: string, advice: string, more: Partial<HealthFinding> = {}): Outcome =>
  outcome([{ ...about(group), level: 'warning', problem, advice, ...more }]);

function note(group: Group, problem: string, advice: string): Outcome {
  const said: HealthNote = { ...about(group), level: 'ok', problem, advice };
  return { found: [], notChecked: [], notes: [said] };
}

/** An Erlang binary that a person can read, unless the text needs escapes. */
export const erlangText = (text: string): string =>
  /^[\w ./:@=-]*$/.test(text) ? `<<"${text}">>` : `base64:decode("${Buffer.from(text).toString('base64')}")`;

const erlangAtom = (text: string): string =>
  /^[a-z][\w@]*$/.test(text) ? text : `binary_to_atom(${erlangText(text)}, utf8)`;

export const memberMissing = 'while a member is missing, only the replicas of quorum queues are compared';

const repair = (node: string) => commandToType('repair-node', [node]);
const oneByOne = (group: Group) => group.length > 1 && 'health then prints the command for the next one.';
const coordinator = '{rabbit_stream_coordinator, node()}';

const texts: Readonly<Record<Kind, (group: Group, first: Seen) => Outcome>> = {
  dead: (group, { node }) => {
    const hasLostData = group.some(isStreamCoordinator);
    const [what, reason] = hasLostData
      ? ['these replicas on it', 'It has probably lost its data.']
      : ['its replicas of these quorum queues', 'Their files may be damaged.'];
    const ifCrashed = lines(
      "If the node ran out of file descriptors (emfile in its log), they may only have crashed. Then try a restart first. It disconnects the node's clients:",
      restartSteps(node),
    );
    const advice = lines(
      `${reason} Stop no other node.`,
      !hasLostData && ifCrashed,
      `To rebuild them from the other replicas: ${repair(node)}`,
    );
    const more = { check: 'quorum', cause: 'dead-replicas', objects: queueSubjects(group) } as const;
    return warning(group, `runs, but ${what} do not: ${joinQueueNames(group)}`, advice, more);
  },
  stuck: (group, { node }) =>
    warning(
      group,
      `has replicas that do not follow the leader of their quorum queue: ${joinQueueNames(group)}`,
      lines(
        'A node that has just returned catches up by itself. A replica can stay stuck if its queue was deleted while the node was cut off, and was then declared again.',
        `Stop no other node. If this lasts, rebuild them from the other replicas: ${repair(node)}`,
      ),
      { check: 'quorum', cause: 'dead-replicas', lasting: 'transient' },
    ),
  dead_stream: (group, { node, vhost, name }) =>
    warning(
      group,
      `runs, but its replicas of these streams do not: ${joinQueueNames(group)}`,
      lines(
        'RabbitMQ keeps trying to start them. The replication ports (6000 to 6500) may be closed between the nodes, or the files may be damaged.',
        `To find the cause: ${commandToType('doctor', [node])}`,
        'To replace a damaged replica with a copy from the other nodes:',
        ...['delete_replica', 'add_replica'].map((command) => `  ${commandToType(command, [name, node], { vhost })}`),
      ),
    ),
  dead_queue: (group, { node }) =>
    warning(
      group,
      `runs, but these classic queues on it do not, so clients can neither use nor declare them: ${joinQueueNames(group)}`,
      lines(
        `To find the cause: ${commandToType('doctor', [node])}`,
        "A restart of the node starts the durable queues again. It disconnects the node's clients:",
        restartSteps(node),
      ),
    ),
  left_replica: (group, { node }) =>
    warning(
      group,
      `still runs replicas that were deleted, of these quorum queues: ${joinQueueNames(group)}`,
      `The node was probably cut off during the deletion. Declaring such a queue again can fail, or bring deleted messages back.\nTo remove the replicas and keep their files: ${repair(node)}`,
    ),
  left_stream: (group, { node, name }) => {
    // The coordinator deletes every replica, and one node's metadata may be old. So no node may know the stream.
    const deletion = [
      `Id = ${erlangText(name)}, {All, []} = rpc:multicall(rabbit_amqqueue, list, []),`,
      '[] = [{still_declared, amqqueue:get_name(Q)} || Qs <- All, Q <- Qs, #{name := N} <- [amqqueue:get_type_state(Q)], iolist_to_binary(N) =:= Id],',
      `ra:process_command(${coordinator}, {delete_stream, binary_to_list(Id), #{}}).`,
    ].join(' ');
    return note(
      group,
      `${node} still runs replicas of deleted streams, which use disk space: ${joinNames(group.map((one) => one.name))}`,
      lines(
        `To delete the first with its messages, unless a node still lists it as declared: ${commandToType('eval', [deletion], { node })}`,
        oneByOne(group),
      ),
    );
  },
  left_queue: (group, { node }) =>
    warning(
      group,
      `still runs classic queues that the cluster has deleted or replaced, so their consumers get no new messages: ${joinQueueNames(group)}`,
      `A restart ends them, and their clients then declare them again: ${commandToType('restart-node', [node])}`,
    ),
  homeless: (group, { node, vhost, name, detail }) => {
    // The lookup keeps this from deleting a queue that was declared again.
    const deletion = `R = rabbit_misc:r(${erlangText(vhost)}, queue, ${erlangText(name)}), {error, not_found} = rabbit_amqqueue:lookup(R), try rabbit_db_queue:delete(R, normal) catch error:undef -> rabbit_amqqueue:internal_delete(R, <<>>) end, ok.`;
    return warning(
      group,
      `these queues are declared, but had no copy outside ${detail}, which is no longer a member: ${joinQueueNames(group)}`,
      lines(
        `Clients can neither use nor declare them until they are deleted: ${commandToType('delete_queue', [name], { vhost })}`,
        `If that does not find the queue: ${commandToType('eval', [deletion], { node })}`,
      ),
    );
  },
  former_replica: (group, { detail }) =>
    note(group, formerText('quorum queues', group), `To remove these replicas: ${commandToType('shrink', [detail])}`),
  former_stream: (group, { vhost, name, detail }) =>
    note(
      group,
      formerText('streams', group),
      lines(`To remove the first: ${commandToType('delete_replica', [name, detail], { vhost })}`, oneByOne(group)),
    ),
  former_coordinator: (group, { node, detail }) => {
    const removal = `ra:remove_member(${coordinator}, {rabbit_stream_coordinator, binary_to_atom(${erlangText(detail)}, utf8)}).`;
    return note(
      group,
      `the stream coordinator still counts ${detail}, which is no longer a member, towards its majority`,
      `RabbitMQ usually removes it within a minute. If it does not: ${commandToType('eval', [removal], { node })}`,
    );
  },
  own_coordinator: (group, { node }) =>
    warning(
      group,
      "has a stream coordinator of its own instead of the cluster's, so it serves no streams",
      `It has kept that data from before it joined. To replace its coordinator: ${repair(node)}`,
      { cause: 'dead-replicas' },
    ),
  not_coordinating: (group, { node }) =>
    note(
      group,
      `${node} is not yet a member of the stream coordinator, so it serves no streams`,
      `RabbitMQ adds one new node every 30 s. If this lasts longer, find the cause: ${commandToType('doctor', [node])}`,
    ),
  khepri: (group, { node, detail }) =>
    warning(
      group,
      `runs, but does not vote in the metadata store Khepri: its state there is ${detail}`,
      lines(
        'Stop no other node. A node that has just joined or returned votes once it has caught up.',
        `To compare its log with those of the other members: ${commandToType('metadata_store_status', [], { node })}`,
        "If it does not catch up, restart it. That disconnects the node's clients:",
        restartSteps(node),
      ),
    ),
  group_gap: (group, { name, detail }) =>
    warning(
      group,
      `${groupTitle(name)} has no working replica on ${detail}, although that node runs`,
      lines(
        `To find the cause: ${commandToType('doctor', [detail])}`,
        'If the node has lost its data or runs a group of its own, remove it from the cluster and add it again. If the replica has only crashed, restart the node:',
        restartSteps(detail),
      ),
    ),
  former_group: (group, { node, name, detail }) => {
    const removal = `ra:remove_member({${erlangAtom(name)}, node()}, {${erlangAtom(name)}, ${erlangAtom(detail)}}).`;
    return note(
      group,
      `${groupTitle(name)} still counts ${detail}, which is no longer a member, towards its majority`,
      `To remove it: ${commandToType('eval', [removal], { node })}`,
    );
  },
  group_down: (group, { node, name, detail }) =>
    warning(
      group,
      `sees no majority of ${groupTitle(name)}, because these replicas do not work with its own: ${detail.replaceAll(',', ', ')}`,
      `Clients that need this group fail on the node. To find the cause: ${commandToType('doctor', [node])}`,
    ),
  group_alone: (group, { node, name, detail }) => {
    const shrink = `ra_server_proc:force_shrink_members_to_current_member({${erlangAtom(name)}, node()}).`;
    return warning(
      group,
      `has no majority of ${groupTitle(name)}, which still counts the former members ${detail.replaceAll(',', ', ')}`,
      `Clients that need this group fail. To make this node its only member: ${commandToType('eval', [shrink], { node })}`,
    );
  },
  partial: (_, { node }) => notChecked(['inventory'], memberMissing, node),
};

const formerText = (what: string, group: Group): string =>
  `these ${what} still count a replica on ${group[0].detail}, which is no longer a member, towards their majority: ${joinQueueNames(group)}`;
