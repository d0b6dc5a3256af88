// The problem, the evidence and the advice for each result of `diagnose`.

import { commandOnMachine, commandToType, containerOfNode, lines, say, startAdvice, type Text } from '../advice.js';
import { strayAdvice, strayMessage } from '../checks/cluster-id.js';
import type { DeadContainer } from '../checks/container.js';
import { goneForGoodAdvice, lostMajorityMessage } from '../checks/lost-majority.js';
import { headOf, hostOf } from '../config/addresses.js';
import { brokerUnit } from '../machines/broker/broker-service.js';
import { hasBroker, type MachineFacts, type NodeFacts, runs, usesKhepri } from './facts.js';
import type { Incident } from './incident.js';
import type { Side } from './sides.js';

type Names = readonly string[];

const and = (names: Names): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** `rabbit@mq1 lists`, `rabbit@mq1 and rabbit@mq2 list`. */
const subject = (names: Names, singular: string, plural: string): string =>
  `${and(names)} ${names.length === 1 ? singular : plural}`;

const networkAdvice = (node: string): Text =>
  say`Repair the network: nodes need the ports 4369 and 25672 both ways, and the same Erlang cookie. To test them: ${commandToType('doctor', [node])}`;

export const paused = ({ name }: NodeFacts, unreached: Names): Incident => ({
  node: name,
  cause: 'paused',
  forbidsStart: true,
  problem: `has paused itself, because it is in a minority${unreached.length === 0 ? '' : `: it cannot reach ${and(unreached)}`}`,
  evidence: ['Its Erlang runtime runs, and has stopped RabbitMQ as cluster_partition_handling demands.'],
  advice: say`Do not start it: it would run alone and split the cluster. It resumes by itself when it reaches the others.\n${networkAdvice(name)}`,
});

export const pausedWithoutPeers = (node: NodeFacts, stopped: Names): Incident => ({
  ...paused(node, []),
  problem: `has paused itself, because it is in a minority: ${subject(stopped, 'is', 'are')} stopped`,
  advice: lines(
    'Do not start it alone. It resumes by itself when a majority runs. Start the others:',
    ...stopped.map((other) => startAdvice(other, '  ')),
  ),
});

export const cutOff = (node: NodeFacts, peers: Names): Incident => ({
  node: node.name,
  cause: 'cut-off',
  problem: `runs, but is cut off from ${and(peers)}: the cluster is partitioned`,
  evidence: ['Both sides run, and each reports the other as down.'],
  advice: lines(
    usesKhepri(node)
      ? 'Do not restart it. With Khepri, it catches up by itself when it reaches the others.'
      : 'Do not restart it yet. With Mnesia, each side keeps its own changes: check again when the network works.',
    networkAdvice(node.name),
  ),
});

export const partialPartition = ({ name }: NodeFacts, apart: Names): Incident => ({
  node: name,
  cause: 'unclear',
  problem: `does not see ${and(apart)}, although another node sees both: the cluster is partly partitioned`,
  evidence: [],
  advice: say`The nodes do not form two sides, so rabbitctl cannot tell which to restart.\n${networkAdvice(name)}`,
});

const sideLoses =
  'the definitions that were changed on it during the partition, and the messages of queues that the other side does not have';

const divergence = (own: Names, peers: Names): string =>
  `The network works again, but Mnesia keeps two databases: one on ${and(own)}, one on ${and(peers)}.`;

/** A node that starts while another of its side runs could take its tables from that side. */
const restartLines = (side: Names): readonly Text[] =>
  (side.some(containerOfNode)
    ? [
        ...side.map((node) => commandToType('stop_app', [], { node })),
        ...side.map((node) => commandToType('start_app', [], { node })),
      ]
    : [
        ...side.map((name) => commandToType('stop-node', [name], { 'allow-unavailable-queues': true })),
        ...side.map((name) => commandToType('start-node', [name])),
      ]
  ).map((line) => say`  ${line}`);

export function partitioned({ name }: NodeFacts, own: Names, peers: Names): Incident {
  const incident = {
    node: name,
    cause: 'partitioned',
    problem: `is on the smaller side of a partition that lasts, apart from ${and(peers)}`,
    evidence: [divergence(own, peers)],
  } as const;
  const loss = `The smaller side must restart. It loses ${sideLoses}.\nQuorum queues and streams of both sides keep every confirmed message.`;
  if (own.length > 1 || containerOfNode(name))
    return { ...incident, advice: lines(loss, 'Stop all its nodes before you start one:', ...restartLines(own)) };
  const advice = say`${loss}\nTo list the losses and restart it: ${commandToType('repair-node', [name])}`;
  return { ...incident, advice, remedy: 'restart' };
}

export const stoppedApart = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  remedy: 'restart',
  problem: `is stopped, and ran apart from ${and(peers)} until it stopped`,
  evidence: [`Its data says that no other node ran when it stopped, but ${subject(peers, 'runs', 'run')}.`],
  advice: say`A start loses ${sideLoses}.\nTo list the losses, and to copy its data before the start: ${commandToType('repair-node', [name])}`,
});

export const evenPartition = ({ name }: NodeFacts, own: Names, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  problem: `is partitioned from ${and(peers)}, and neither side has a majority`,
  evidence: [divergence(own, peers)],
  advice: lines(
    `You must choose the side that restarts. It loses ${sideLoses}.`,
    say`Compare the sides: ${commandToType('diff-definitions', [name, peers[0] ?? ''])}`,
    `Only if you give up the changes on ${and(own)}:`,
    ...restartLines(own),
  ),
});

export const manySides = ({ name }: NodeFacts, apart: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  problem: `is partitioned from ${and(apart)}, and no side has a majority`,
  evidence: ['Mnesia keeps a database on each of more than two sides.'],
  advice: lines(
    `You must choose the side that stays. Each other side loses ${sideLoses}.`,
    say`Compare the sides: ${commandToType('diff-definitions', [name, apart[0] ?? ''])}`,
    'Stop the nodes of all other sides before you start one.',
  ),
});

/** The nodes that a booting node waits for, and those of them that are known to run or to be stopped. */
type Awaited = Readonly<Record<'all' | 'running' | 'stopped', Names>>;

export function waiting({ name }: NodeFacts, khepri: boolean, { all, running, stopped }: Awaited): Incident {
  const incident = {
    node: name,
    cause: 'waiting',
    problem: `is waiting for ${khepri ? 'a Khepri majority' : 'Mnesia tables'}: it waits for ${and(all)}`,
  } as const;
  const why = khepri
    ? 'It cannot boot until more than half of the members run.'
    : 'They ran when it stopped, so their tables may be newer.';
  const noForce = khepri ? '' : '\nDo not use force_boot unless they are gone for good: it gives up their newer data.';
  if (running.length > 0) {
    const evidence = [why, `${subject(running, 'runs', 'run')}, but it has no connection there.`];
    return { ...incident, evidence, advice: networkAdvice(name) };
  }
  if (stopped.length < all.length) {
    const unknown = all.filter((other) => !stopped.includes(other));
    const advice = say`Find out what keeps them down: ${commandToType('doctor', unknown)}${noForce}`;
    return { ...incident, evidence: [why], advice };
  }
  return {
    ...incident,
    remedy: 'start-cluster',
    evidence: [why, `${subject(stopped, 'is', 'are')} stopped.`],
    advice: say`Start them in the right order: ${commandToType('start-cluster')}${noForce}`,
  };
}

const rejoinAdvice = (name: string): Text =>
  say`If it is meant to be gone, keep it stopped and remove it from the config file.\nTo move its data aside and join it again: ${commandToType('repair-node', [name])}`;

export const forgotten = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'forgotten',
  remedy: 'rejoin',
  forbidsStart: true,
  problem: 'was removed from the cluster while it was away, and cannot boot with its old data',
  evidence: [`Its data has the id of this cluster, but ${subject(peers, 'does', 'do')} not list it as a member.`],
  advice: say`Starting it or waiting does not help.\n${rejoinAdvice(name)}`,
});

/** With Khepri, no file of a stopped node lists its members, and a reset leaves the cluster's id in the Raft log. */
export const formerMember = (node: NodeFacts, peers: Names): Incident => {
  const { forbidsStart: _, ...incident } = forgotten(node, peers);
  return {
    ...incident,
    problem: 'is down, and no longer a member. Unless it was reset, it cannot boot with its old data',
    advice: rejoinAdvice(node.name),
  };
};

export const disowned = ({ name }: NodeFacts, peers: Names, data: 'same' | 'different' | 'unknown'): Incident => ({
  node: name,
  cause: 'unclear',
  problem: `counts ${and(peers)} as members, but is not a member there`,
  evidence: [
    {
      different: 'Its data has another cluster id than theirs: they may have lost their data.',
      same: 'The running nodes disagree on the members.',
      unknown:
        'The cluster ids could not be read, so rabbitctl cannot tell whether they removed it or lost their data.',
    }[data],
  ],
  advice: say`Do not reset it: it may have the only copy of your data. Check whether they have your queues: ${commandToType('list_queues', [], { node: peers[0], 'all-vhosts': true })}`,
});

export const empty = (node: NodeFacts, peers: Names): Incident => ({
  node: node.name,
  cause: 'empty',
  remedy: 'rejoin',
  problem: `has lost its data or was reset, and ${runs(node) ? 'runs' : 'would start'} as a standalone node`,
  evidence: [
    `${subject(peers, 'lists', 'list')} it as a member, but it lists only itself.`,
    `Its data in ${node.machine?.directory} has another cluster id than theirs.`,
  ],
  advice: say`If the old data still exists, as on a disk that is not mounted, stop the node and put the data back.\nOtherwise, join it again: ${commandToType('repair-node', [node.name])}`,
});

export const stray = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'empty',
  remedy: 'rejoin',
  problem: strayMessage,
  advice: strayAdvice(name),
  evidence: ['Its metadata store has another cluster id than that of the majority.'],
});

export const alone = ({ name, unseen }: NodeFacts, peers: Names, isSameData: boolean): Incident => ({
  node: name,
  cause: 'unclear',
  problem: `runs alone, although ${subject(peers, 'lists', 'list')} it as a member`,
  evidence: [
    isSameData
      ? 'Its data has the id of this cluster: it has probably removed the others.'
      : `It was reset, or it has removed the others. rabbitctl cannot tell which without the cluster ids on the machines${unseen === undefined ? '' : ` (${unseen})`}.`,
  ],
  advice: say`Find out which side has your data before you stop a node: ${commandToType('cluster_status', [], { node: name })}`,
});

export function renamed({ name }: NodeFacts, { hostNames, others, directory }: MachineFacts): Incident {
  const twin = others.find((other) => hostNames.some((host) => other === `${headOf(name)}@${host}`));
  return {
    node: name,
    cause: 'renamed',
    forbidsStart: true,
    problem: `is down, because the host name of its machine has changed to ${hostNames[0]}`,
    evidence: [
      `Its data is still in ${directory}.`,
      `RabbitMQ names a node after its host, so the service ${twin === undefined ? 'would start an empty node' : `runs the empty node ${twin}`} instead.`,
    ],
    advice: containerOfNode(name)
      ? `Create its container again, with the same volume and the host name ${hostOf(name)}.`
      : lines(
          twin !== undefined && say`Stop that node, ${commandOnMachine(name, ['systemctl', 'stop', brokerUnit])}`,
          say`Restore the host name, ${commandOnMachine(name, ['hostnamectl', 'set-hostname', hostOf(name)])}`,
          `Or keep the new host name, and set NODENAME=${name} in /etc/rabbitmq/rabbitmq-env.conf. ${hostOf(name)} must still resolve.`,
          say`Then start it: ${commandToType('start-node', [name])}`,
        ),
  };
}

export const cookie = ({ name, machine }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'cookie',
  evidence: [],
  problem: `is down for the other nodes: its Erlang cookie differs from that of ${and(peers)}`,
  advice: machine?.cookieSetting
    ? `Set ${machine.cookieSetting} to their cookie, and restart its broker.`
    : 'Copy their /var/lib/rabbitmq/.erlang.cookie to its machine (owner rabbitmq, mode 400), and restart its broker.',
});

export const bootFailure = ({ name }: NodeFacts, { bootFailure: reason, bootLoop }: MachineFacts): Incident => ({
  node: name,
  cause: 'boot-failure',
  evidence: bootLoop ? ['systemd restarts it again and again.'] : [],
  problem: `is down, and its last start failed${reason === undefined ? '' : `: ${reason}`}`,
  advice: say`See its log: ${commandToType('doctor', [name])}\n${containerOfNode(name)?.engine.scheduler ? 'Correct the cause. Kubernetes then starts it.' : startAdvice(name, 'Correct the cause, then start it')}`,
});

export function deadContainer({ name }: NodeFacts, { phase, problem, advice }: DeadContainer): Incident {
  const incident = { node: name, problem: `is down: its ${problem}`, evidence: [], advice };
  if (phase === 'failed' || phase === 'blocked') return { ...incident, cause: 'boot-failure' };
  if (phase === 'starting') return { ...incident, cause: 'starting' };
  // `health` keeps its own message for a stopped node.
  return { ...incident, cause: 'stopped', problem: 'is stopped', advice: say`Its ${problem}.\n${advice}` };
}

export function damagedData(
  { name }: NodeFacts,
  machine: MachineFacts,
  peers: Side | undefined,
  canRepair: boolean,
): Incident {
  const { damaged, bootFailure: reason, bootLoop, directory } = machine;
  const owner = damaged === 'quorum' ? 'quorum queues' : 'metadata store or stream coordinator';
  const incident = {
    node: name,
    cause: 'damaged-data',
    problem: `cannot boot, because the Raft data of its ${owner} is damaged${reason === undefined ? '' : `: ${reason}`}`,
    evidence: [
      `The data is in ${directory}/${damaged}.`,
      ...(bootLoop ? ['systemd restarts it again and again.'] : []),
    ],
  } as const;
  const warning = 'Do not delete its files. A start helps only if you have replaced that data since.';
  if (!canRepair) {
    const last = peers
      ? goneForGoodAdvice(peers.names, peers.members)
      : 'If there are none, restore its data from a backup.';
    return {
      ...incident,
      advice: say`${warning}\nA repair needs other members that run and have a majority: start any that are stopped.\n${last}`,
    };
  }
  const command = commandToType('repair-node', [name]);
  if (damaged === 'coordination')
    return {
      ...incident,
      remedy: 'rejoin',
      advice: say`${warning}\nTo move all its data aside, its classic queues too, and join it again: ${command}`,
    };
  const advice = say`${warning}\nTo rebuild its replicas from the others, and keep its classic queues: ${command}`;
  return { ...incident, remedy: 'rebuild-all', advice };
}

export function lostMajority(node: NodeFacts, { names, members }: Side): Incident {
  const missing = members.filter((name) => !names.includes(name));
  const wanted = missing.filter((name) => !node.machine?.givenUp?.includes(name));
  return {
    node: node.name,
    cause: 'lost-majority',
    problem: `runs, but ${lostMajorityMessage(names, members)}`,
    evidence: [
      `Quorum queues and streams that need ${and(missing)} are unavailable.`,
      ...(usesKhepri(node) ? ['Khepri accepts no changes, so nothing can be declared or deleted.'] : []),
    ],
    advice: lines(
      wanted.length > 0 && 'Bring the others back if you can, because that loses nothing:',
      ...wanted.map((name) => startAdvice(name, '  ')),
      goneForGoodAdvice(names, members),
    ),
  };
}

export const unreached = ({ name, unseen: reason }: NodeFacts, survivor: string, members: Names): Incident => ({
  node: name,
  cause: 'unreached',
  problem: `is down, and its machine cannot be checked. Without it, ${survivor} has no majority`,
  evidence: reason === undefined ? [] : [`${containerOfNode(name) ? 'Its engine' : 'SSH'} reports: ${reason}`],
  advice: say`Bring its machine back if you can, because that loses nothing.\n${goneForGoodAdvice([survivor], members)}`,
});

export function givenUp(node: NodeFacts, survivor: string): Incident {
  const { name, machine } = node;
  const isUp = hasBroker(node);
  const stop = containerOfNode(name)
    ? commandToType('stop_app', [], { node: name })
    : commandOnMachine(name, ['systemctl', 'stop', machine?.unit ?? brokerUnit]);
  const rejoin = commandToType('repair-node', [name], { node: survivor, 'sync-cookie': true });
  return {
    node: name,
    cause: 'given-up',
    forbidsStart: true,
    ...(machine !== undefined && !runs(node) && { remedy: 'rejoin' }),
    problem: isUp ? `runs, although ${survivor} has given it up` : `was given up by ${survivor}, and must stay down`,
    evidence: [
      `With its old data, it forms a second cluster with the same queues. With the Erlang cookie of ${survivor}, it also erases confirmed messages there.`,
    ],
    advice: lines(
      isUp && say`Keep clients away from it, and stop it, ${stop}`,
      say`To move its data aside and join it again${machine === undefined && !isUp ? ', once its machine is back' : ''}: ${rejoin}`,
      'If it is meant to be gone, erase its disk and remove it from the config file.',
    ),
  };
}

export const stoppedSurvivor = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'stopped',
  problem: 'is stopped',
  evidence: ['It has given up the other nodes.'],
  advice: say`Start only this node: ${commandToType('start-node', [name])}`,
});

export const applicationStopped = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'application-stopped',
  problem: 'is down: its Erlang runtime runs, but the RabbitMQ application is stopped',
  evidence: ['It has not paused itself.'],
  advice: say`Find out who stopped it, then start it: ${commandToType('start_app', [], { node: name })}`,
});

export const starting = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'starting',
  problem: 'is down, and its broker is starting',
  evidence: [],
  advice: say`Wait until it has started: ${containerOfNode(name) ? commandToType('await_startup', [], { node: name }) : commandToType('start-node', [name])}`,
});

export function stopped(
  { name }: NodeFacts,
  { data, directory, service }: MachineFacts,
  hasCluster: boolean,
  minority?: Side,
): Incident {
  const incident = { node: name, cause: 'stopped', problem: 'is stopped' } as const;
  const evidence = [`Its service is ${service}, and it has no process.`];
  const start = hasCluster
    ? say`Start it: ${commandToType('start-node', [name])}\n${ifGone(name, minority)}`
    : say`Too few members run. Start the nodes in the right order: ${commandToType('start-cluster')}\nOr examine this one first: ${commandToType('doctor', [name])}`;
  if (data !== undefined)
    return { ...incident, evidence, advice: start, remedy: hasCluster ? 'start' : 'start-cluster' };
  const advice = say`It has no data in ${directory}. If that disk is not mounted, mount it first, or the node starts empty.\n${start}`;
  return { ...incident, evidence, advice };
}

const ifGone = (name: string, minority: Side | undefined): Text =>
  minority === undefined
    ? say`If it never comes back: ${commandToType('remove-node', [name])}`
    : goneForGoodAdvice(minority.names, minority.members);

const blindAdvice = (name: string, minority: Side | undefined): Text =>
  lines(
    'Do not use start_app, force_boot or reset before you know.',
    startAdvice(name, 'Start it, which checks its machine first'),
    ifGone(name, minority),
  );

export function unseen({ name, refusesLogin, unseen: reason }: NodeFacts, peers: Names, minority?: Side): Incident {
  const without = `Without its machine (${reason}), rabbitctl cannot tell`;
  if (refusesLogin && peers.length > 0) {
    return {
      node: name,
      cause: 'unclear',
      problem: `answers, but refuses the login that ${subject(peers, 'accepts', 'accept')}, and is down for them`,
      evidence: [`It has other users, so it may have lost its data. ${without} for certain.`],
      advice: say`Do not reset it before you know. Examine it from a machine with ${containerOfNode(name) ? 'access to its container' : 'SSH access'}: ${commandToType('doctor', [name])}`,
    };
  }
  return {
    node: name,
    cause: 'unknown',
    problem: 'is down',
    evidence: [`${without} whether it is stopped, waits for other nodes, or has paused itself.`],
    advice: blindAdvice(name, minority),
  };
}

export const unexplained = ({ name, machine }: NodeFacts, minority?: Side): Incident => ({
  node: name,
  cause: 'unknown',
  problem: 'is down',
  evidence: [
    machine?.hasProcess === false
      ? 'Its machine has no process or service of this node.'
      : 'Its process runs, but does not tell the node tool what it is doing.',
  ],
  advice: say`Examine it: ${commandToType('doctor', [name])}\n${blindAdvice(name, minority)}`,
});
