import { strayAdvice, strayMessage } from '../checks/cluster-id.js';
// The message, the evidence and the advice for each result of `diagnose`.

import { commandOnMachine, commandToType, containerOfNode, startAdvice } from '../advice.js';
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

const networkAdvice = (node: string): string =>
  `Repair the network: nodes need the ports 4369 and 25672 both ways, and the same Erlang cookie. To test them: ${commandToType('doctor', [node])}`;

export const paused = ({ name }: NodeFacts, unreached: Names): Incident => ({
  node: name,
  cause: 'paused',
  forbidsStart: true,
  message: `has paused itself, because it is in a minority${unreached.length === 0 ? '' : `: it cannot reach ${and(unreached)}`}`,
  evidence: ['Its Erlang runtime runs, and has stopped RabbitMQ as cluster_partition_handling demands.'],
  advice: `Do not start it: it would run alone and split the cluster. It resumes by itself when it reaches the others.\n${networkAdvice(name)}`,
});

export const pausedWithoutPeers = ({ name }: NodeFacts, stopped: Names): Incident => ({
  node: name,
  cause: 'paused',
  forbidsStart: true,
  message: `has paused itself, because it is in a minority: ${subject(stopped, 'is', 'are')} stopped`,
  evidence: ['Its Erlang runtime runs, and has stopped RabbitMQ as cluster_partition_handling demands.'],
  advice: [
    'Do not start it alone. It resumes by itself when a majority runs. Start the others:',
    ...stopped.map((other) => startAdvice(other, '  ')),
  ].join('\n'),
});

export const cutOff = (node: NodeFacts, peers: Names): Incident => ({
  node: node.name,
  cause: 'cut-off',
  message: `runs, but is cut off from ${and(peers)}: the cluster is partitioned`,
  evidence: ['Both sides run, and each reports the other as down.'],
  advice: [
    usesKhepri(node)
      ? 'Do not restart it. With Khepri, it catches up by itself when it reaches the others.'
      : 'Do not restart it yet. With Mnesia, each side keeps its own changes: check again when the network works.',
    networkAdvice(node.name),
  ].join('\n'),
});

export const partialPartition = ({ name }: NodeFacts, apart: Names): Incident => ({
  node: name,
  cause: 'unclear',
  message: `does not see ${and(apart)}, although another node sees both: the cluster is partly partitioned`,
  evidence: [],
  advice: `The nodes do not form two sides, so rabbitctl cannot tell which to restart.\n${networkAdvice(name)}`,
});

const sideLoses =
  'the definitions that were changed on it during the partition, and the messages of queues that the other side does not have';

const divergence = (own: Names, peers: Names): string =>
  `The network works again, but Mnesia keeps two databases: one on ${and(own)}, one on ${and(peers)}.`;

/** A node that starts while another of its side runs could take its tables from that side. */
const restartLines = (side: Names): Names =>
  (side.some(containerOfNode)
    ? [
        ...side.map((node) => commandToType('stop_app', [], { node })),
        ...side.map((node) => commandToType('start_app', [], { node })),
      ]
    : [
        ...side.map((name) => commandToType('stop-node', [name], { 'allow-unavailable-queues': true })),
        ...side.map((name) => commandToType('start-node', [name])),
      ]
  ).map((line) => `  ${line}`);

export function partitioned({ name }: NodeFacts, own: Names, peers: Names): Incident {
  const incident = {
    ...({ node: name, cause: 'partitioned' } as const),
    message: `is on the smaller side of a partition that lasts, apart from ${and(peers)}`,
    evidence: [divergence(own, peers)],
  };
  const loss = `The smaller side must restart. It loses ${sideLoses}.\nQuorum queues and streams of both sides keep every confirmed message.`;
  if (own.length > 1 || containerOfNode(name))
    return { ...incident, advice: [loss, 'Stop all its nodes before you start one:', ...restartLines(own)].join('\n') };
  const advice = `${loss}\nTo list the losses and restart it: ${commandToType('repair-node', [name])}`;
  return { ...incident, advice, remedy: 'restart' };
}

export const stoppedApart = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  remedy: 'restart',
  message: `is stopped, and ran apart from ${and(peers)} until it stopped`,
  evidence: [`Its data says that no other node ran when it stopped, but ${subject(peers, 'runs', 'run')}.`],
  advice: `A start loses ${sideLoses}.\nTo list the losses, and to copy its data before the start: ${commandToType('repair-node', [name])}`,
});

export const evenPartition = ({ name }: NodeFacts, own: Names, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  message: `is partitioned from ${and(peers)}, and neither side has a majority`,
  evidence: [divergence(own, peers)],
  advice: [
    `You must choose the side that restarts. It loses ${sideLoses}.`,
    `Compare the sides: ${commandToType('diff-definitions', [name, peers[0] ?? ''])}`,
    `Only if you give up the changes on ${and(own)}:`,
    ...restartLines(own),
  ].join('\n'),
});

export const manySides = ({ name }: NodeFacts, apart: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  message: `is partitioned from ${and(apart)}, and no side has a majority`,
  evidence: ['Mnesia keeps a database on each of more than two sides.'],
  advice: [
    `You must choose the side that stays. Each other side loses ${sideLoses}.`,
    `Compare the sides: ${commandToType('diff-definitions', [name, apart[0] ?? ''])}`,
    'Stop the nodes of all other sides before you start one.',
  ].join('\n'),
});

/** The nodes that a booting node waits for, and those of them that are known to run or to be stopped. */
type Awaited = Readonly<Record<'all' | 'running' | 'stopped', Names>>;

export function waiting({ name }: NodeFacts, khepri: boolean, { all, running, stopped }: Awaited): Incident {
  const incident = {
    ...({ node: name, cause: 'waiting' } as const),
    message: `is waiting for ${khepri ? 'a Khepri majority' : 'Mnesia tables'}: it waits for ${and(all)}`,
  };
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
    const advice = `Find out what keeps them down: ${commandToType('doctor', unknown)}${noForce}`;
    return { ...incident, evidence: [why], advice };
  }
  return {
    ...incident,
    remedy: 'start-cluster',
    evidence: [why, `${subject(stopped, 'is', 'are')} stopped.`],
    advice: `Start them in the right order: ${commandToType('start-cluster')}${noForce}`,
  };
}

const rejoinAdvice = (name: string): string =>
  `If it is meant to be gone, keep it stopped and remove it from the config file.\nTo move its data aside and join it again: ${commandToType('repair-node', [name])}`;

export const forgotten = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'forgotten',
  remedy: 'rejoin',
  forbidsStart: true,
  message: 'was removed from the cluster while it was away, and cannot boot with its old data',
  evidence: [`Its data has the id of this cluster, but ${subject(peers, 'does', 'do')} not list it as a member.`],
  advice: `Starting it or waiting does not help.\n${rejoinAdvice(name)}`,
});

/** With Khepri, no file of a stopped node lists its members, and a reset leaves the cluster's id in the Raft log. */
export const formerMember = (node: NodeFacts, peers: Names): Incident => {
  const { forbidsStart: _, ...incident } = forgotten(node, peers);
  return {
    ...incident,
    message: 'is down, and no longer a member. Unless it was reset, it cannot boot with its old data',
    advice: rejoinAdvice(node.name),
  };
};

export const disowned = ({ name }: NodeFacts, peers: Names, data: 'same' | 'different' | 'unknown'): Incident => ({
  node: name,
  cause: 'unclear',
  message: `counts ${and(peers)} as members, but is not a member there`,
  evidence: [
    {
      different: 'Its data has another cluster id than theirs: they may have lost their data.',
      same: 'The running nodes disagree on the members.',
      unknown:
        'The cluster ids could not be read, so rabbitctl cannot tell whether they removed it or lost their data.',
    }[data],
  ],
  advice: `Do not reset it: it may have the only copy of your data. Check whether they have your queues: ${commandToType('list_queues', [], { node: peers[0], 'all-vhosts': true })}`,
});

export const empty = (node: NodeFacts, peers: Names): Incident => ({
  node: node.name,
  cause: 'empty',
  remedy: 'rejoin',
  message: `has lost its data or was reset, and ${runs(node) ? 'runs' : 'would start'} as a standalone node`,
  evidence: [
    `${subject(peers, 'lists', 'list')} it as a member, but it lists only itself.`,
    `Its data in ${node.machine?.directory} has another cluster id than theirs.`,
  ],
  advice: `If the old data still exists, as on a disk that is not mounted, stop the node and put the data back.\nOtherwise, join it again: ${commandToType('repair-node', [node.name])}`,
});

export const stray = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'empty',
  remedy: 'rejoin',
  message: strayMessage,
  advice: strayAdvice(name),
  evidence: ['Its metadata store has another cluster id than that of the majority.'],
});

export const alone = ({ name, unseen }: NodeFacts, peers: Names, isSameData: boolean): Incident => ({
  node: name,
  cause: 'unclear',
  message: `runs alone, although ${subject(peers, 'lists', 'list')} it as a member`,
  evidence: [
    isSameData
      ? 'Its data has the id of this cluster: it has probably removed the others.'
      : `It was reset, or it has removed the others. rabbitctl cannot tell which without the cluster ids on the machines${unseen === undefined ? '' : ` (${unseen})`}.`,
  ],
  advice: `Find out which side has your data before you stop a node: ${commandToType('cluster_status', [], { node: name })}`,
});

export function renamed({ name }: NodeFacts, { hostNames, others, directory }: MachineFacts): Incident {
  const twin = others.find((other) => hostNames.some((host) => other === `${headOf(name)}@${host}`));
  return {
    node: name,
    cause: 'renamed',
    forbidsStart: true,
    message: `is down, because the host name of its machine has changed to ${hostNames[0]}`,
    evidence: [
      `Its data is still in ${directory}.`,
      `RabbitMQ names a node after its host, so the service ${twin === undefined ? 'would start an empty node' : `runs the empty node ${twin}`} instead.`,
    ],
    advice: containerOfNode(name)
      ? `Create its container again, with the same volume and the host name ${hostOf(name)}.`
      : [
          ...(twin === undefined
            ? []
            : [`Stop that node, ${commandOnMachine(name, ['systemctl', 'stop', brokerUnit])}`]),
          `Restore the host name, ${commandOnMachine(name, ['hostnamectl', 'set-hostname', hostOf(name)])}`,
          `Or keep the new host name, and set NODENAME=${name} in /etc/rabbitmq/rabbitmq-env.conf. ${hostOf(name)} must still resolve.`,
          `Then start it: ${commandToType('start-node', [name])}`,
        ].join('\n'),
  };
}

export const cookie = ({ name, machine }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'cookie',
  evidence: [],
  message: `is down for the other nodes: its Erlang cookie differs from that of ${and(peers)}`,
  advice: machine?.cookieSetting
    ? `Set ${machine.cookieSetting} to their cookie, and restart its broker.`
    : 'Copy their /var/lib/rabbitmq/.erlang.cookie to its machine (owner rabbitmq, mode 400), and restart its broker.',
});

export const bootFailure = ({ name }: NodeFacts, { bootFailure: reason, bootLoop }: MachineFacts): Incident => ({
  node: name,
  cause: 'boot-failure',
  evidence: bootLoop ? ['systemd restarts it again and again.'] : [],
  message: `is down, and its last start failed${reason === undefined ? '' : `: ${reason}`}`,
  advice: `See its log: ${commandToType('doctor', [name])}\n${containerOfNode(name)?.engine.scheduler ? 'Correct the cause. Kubernetes then starts it.' : startAdvice(name, 'Correct the cause, then start it')}`,
});

export function deadContainer({ name }: NodeFacts, { phase, message, advice }: DeadContainer): Incident {
  const incident = { node: name, message: `is down: its ${message}`, evidence: [], advice };
  if (phase === 'failed' || phase === 'blocked') return { ...incident, cause: 'boot-failure' };
  if (phase === 'starting') return { ...incident, cause: 'starting' };
  // `health` keeps its own message for a stopped node.
  return { ...incident, cause: 'stopped', message: 'is stopped', advice: `Its ${message}.\n${advice}` };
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
    message: `cannot boot, because the Raft data of its ${owner} is damaged${reason === undefined ? '' : `: ${reason}`}`,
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
      advice: `${warning}\nA repair needs other members that run and have a majority: start any that are stopped.\n${last}`,
    };
  }
  const command = commandToType('repair-node', [name]);
  if (damaged === 'coordination')
    return {
      ...incident,
      remedy: 'rejoin',
      advice: `${warning}\nTo move all its data aside, its classic queues too, and join it again: ${command}`,
    };
  const advice = `${warning}\nTo rebuild its replicas from the others, and keep its classic queues: ${command}`;
  return { ...incident, remedy: 'rebuild-all', advice };
}

export function lostMajority(node: NodeFacts, { names, members }: Side): Incident {
  const missing = members.filter((name) => !names.includes(name));
  const wanted = missing.filter((name) => !node.machine?.givenUp?.includes(name));
  return {
    node: node.name,
    cause: 'lost-majority',
    message: `runs, but ${lostMajorityMessage(names, members)}`,
    evidence: [
      `Quorum queues and streams that need ${and(missing)} are unavailable.`,
      ...(usesKhepri(node) ? ['Khepri accepts no changes, so nothing can be declared or deleted.'] : []),
    ],
    advice: [
      ...(wanted.length === 0 ? [] : ['Bring the others back if you can, because that loses nothing:']),
      ...wanted.map((name) => startAdvice(name, '  ')),
      goneForGoodAdvice(names, members),
    ].join('\n'),
  };
}

export const unreached = ({ name, unseen: reason }: NodeFacts, survivor: string, members: Names): Incident => ({
  node: name,
  cause: 'unreached',
  message: `is down, and its machine cannot be checked. Without it, ${survivor} has no majority`,
  evidence: reason === undefined ? [] : [`${containerOfNode(name) ? 'Its engine' : 'SSH'} reports: ${reason}`],
  advice: `Bring its machine back if you can, because that loses nothing.\n${goneForGoodAdvice([survivor], members)}`,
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
    message: isUp ? `runs, although ${survivor} has given it up` : `was given up by ${survivor}, and must stay down`,
    evidence: [
      `With its old data, it forms a second cluster with the same queues. With the Erlang cookie of ${survivor}, it also erases confirmed messages there.`,
    ],
    advice: [
      ...(isUp ? [`Keep clients away from it, and stop it, ${stop}`] : []),
      `To move its data aside and join it again${machine === undefined && !isUp ? ', once its machine is back' : ''}: ${rejoin}`,
      'If it is meant to be gone, erase its disk and remove it from the config file.',
    ].join('\n'),
  };
}

export const stoppedSurvivor = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'stopped',
  message: 'is stopped',
  evidence: ['It has given up the other nodes.'],
  advice: `Start only this node: ${commandToType('start-node', [name])}`,
});

export const applicationStopped = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'application-stopped',
  message: 'is down: its Erlang runtime runs, but the RabbitMQ application is stopped',
  evidence: ['It has not paused itself.'],
  advice: `Find out who stopped it, then start it: ${commandToType('start_app', [], { node: name })}`,
});

export const starting = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'starting',
  message: 'is down, and its broker is starting',
  evidence: [],
  advice: `Wait until it has started: ${containerOfNode(name) ? commandToType('await_startup', [], { node: name }) : commandToType('start-node', [name])}`,
});

export function stopped(
  { name }: NodeFacts,
  { data, directory, service }: MachineFacts,
  hasCluster: boolean,
  minority?: Side,
): Incident {
  const incident = { node: name, cause: 'stopped', message: 'is stopped' } as const;
  const evidence = [`Its service is ${service}, and it has no process.`];
  const start = hasCluster
    ? `Start it: ${commandToType('start-node', [name])}\n${ifGone(name, minority)}`
    : `Too few members run. Start the nodes in the right order: ${commandToType('start-cluster')}\nOr examine this one first: ${commandToType('doctor', [name])}`;
  if (data !== undefined)
    return { ...incident, evidence, advice: start, remedy: hasCluster ? 'start' : 'start-cluster' };
  const advice = `It has no data in ${directory}. If that disk is not mounted, mount it first, or the node starts empty.\n${start}`;
  return { ...incident, evidence, advice };
}

const ifGone = (name: string, minority: Side | undefined): string =>
  minority === undefined
    ? `If it never comes back: ${commandToType('remove-node', [name])}`
    : goneForGoodAdvice(minority.names, minority.members);

const blindAdvice = (name: string, minority: Side | undefined): string =>
  [
    'Do not use start_app, force_boot or reset before you know.',
    startAdvice(name, 'Start it, which checks its machine first'),
    ifGone(name, minority),
  ].join('\n');

export function unseen({ name, refusesLogin, unseen: reason }: NodeFacts, peers: Names, minority?: Side): Incident {
  const without = `Without its machine (${reason}), rabbitctl cannot tell`;
  if (refusesLogin && peers.length > 0) {
    return {
      node: name,
      cause: 'unclear',
      message: `answers, but refuses the login that ${subject(peers, 'accepts', 'accept')}, and is down for them`,
      evidence: [`It has other users, so it may have lost its data. ${without} for certain.`],
      advice: `Do not reset it before you know. Examine it from a machine with ${containerOfNode(name) ? 'access to its container' : 'SSH access'}: ${commandToType('doctor', [name])}`,
    };
  }
  return {
    node: name,
    cause: 'unknown',
    message: 'is down',
    evidence: [`${without} whether it is stopped, waits for other nodes, or has paused itself.`],
    advice: blindAdvice(name, minority),
  };
}

export const unexplained = ({ name, machine }: NodeFacts, minority?: Side): Incident => ({
  node: name,
  cause: 'unknown',
  message: 'is down',
  evidence: [
    machine?.hasProcess === false
      ? 'Its machine has no process or service of this node.'
      : 'Its process runs, but does not tell the node tool what it is doing.',
  ],
  advice: `Examine it: ${commandToType('doctor', [name])}\n${blindAdvice(name, minority)}`,
});
