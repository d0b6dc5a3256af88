// The problem, the evidence and the advice for a node that is stopped, waits, or fails to boot.

import { disabledFlags } from '../checks/facts/boot-failures.ts';
import type { DeadContainer } from '../checks/machine/container.ts';
import type { StaleName } from '../checks/machine/own-name.ts';
import { goneForGoodAdvice } from '../checks/nodes/lost-majority.ts';
import { commandToType, containerOfNode, lines, startAdvice } from '../text/advice.ts';
import { downgradeAdvice, previousImageAdvice } from './disabled-flags.ts';
import type { MachineFacts, NodeFacts } from './facts.ts';
import type { Incident } from './incident.ts';
import { and, type Names, networkAdvice, subject } from './phrases.ts';
import type { Side } from './sides.ts';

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
    : 'The nodes that it waits for were still running when this node stopped, so their tables may be newer.';
  const noForce = khepri
    ? ''
    : '\nDo not use force_boot unless those nodes are gone for good: force_boot discards their newer data.';
  if (running.length > 0) {
    const evidence = [why, `${subject(running, 'runs', 'run')}, but this node has no Erlang connection there.`];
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

export const cookie = ({ name, machine }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'cookie',
  evidence: [],
  problem: `is down for the other nodes: its Erlang cookie differs from that of ${and(peers)}`,
  advice: machine?.cookieSetting
    ? `Set ${machine.cookieSetting} to the cookie of the other nodes, and restart this node.`
    : 'Copy /var/lib/rabbitmq/.erlang.cookie from one of the other nodes to this one (owner rabbitmq, mode 400), and restart this node.',
});

export const bootFailure = ({ name }: NodeFacts, { bootFailure: reason, bootLoop }: MachineFacts): Incident => ({
  node: name,
  cause: 'boot-failure',
  reason,
  evidence: bootLoop ? ['systemd restarts it again and again.'] : [],
  problem: `is down, and its last start failed${reason === undefined ? '' : `: ${reason}`}`,
  advice: `See its log: ${commandToType('doctor', [name])}\n${containerOfNode(name)?.engine.scheduler ? 'Correct the cause. Kubernetes then starts it.' : startAdvice(name, 'Correct the cause, then start it')}`,
});

export function upgradedWithoutFlags(node: NodeFacts, machine: MachineFacts, hasCluster: boolean): Incident {
  const { name } = node;
  const start = hasCluster
    ? startAdvice(name, 'Start the node')
    : `Do the same on the other nodes that were upgraded, and start them: ${commandToType('start-cluster')}`;
  const advice = containerOfNode(name) ? previousImageAdvice() : downgradeAdvice(name, machine, start);
  return { ...bootFailure(node, machine), advice, overridesChecks: true };
}

export const staleName = ({ name }: NodeFacts, { problem, advice }: StaleName): Incident => ({
  node: name,
  cause: 'boot-failure',
  evidence: [],
  problem: `is down, and ${problem}`,
  advice: lines(advice, startAdvice(name, 'Then start it')),
});

export function deadContainer({ name }: NodeFacts, { phase, problem, reason, advice }: DeadContainer): Incident {
  const incident = { node: name, problem: `is down: its ${problem}`, reason, evidence: [], advice };
  if (reason === disabledFlags)
    return { ...incident, cause: 'boot-failure', advice: previousImageAdvice(), overridesChecks: true };
  if (phase === 'failed' || phase === 'blocked') return { ...incident, cause: 'boot-failure' };
  if (phase === 'starting') return { ...incident, cause: 'starting' };
  // `health` keeps its own message for a stopped node.
  return { ...incident, cause: 'stopped', problem: 'is stopped', advice: `Its ${problem}.\n${advice}` };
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
    reason,
    problem: `cannot boot, because the Raft data of its ${owner} is damaged${reason === undefined ? '' : `: ${reason}`}`,
    evidence: [
      `The data is in ${directory}/${damaged}.`,
      ...(bootLoop ? ['systemd restarts it again and again.'] : []),
    ],
  } as const;
  const warning = 'Do not delete its files. The node cannot boot until its damaged Raft data is replaced.';
  if (!canRepair) {
    const last = peers
      ? goneForGoodAdvice(peers.names, peers.members)
      : "If no other member exists, restore this node's data from a backup.";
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
      advice: `${warning}\nTo move all its data aside, including its classic queues, and join it to the cluster again: ${command}`,
    };
  const advice = `${warning}\nTo rebuild its replicas from the others, and keep its classic queues: ${command}`;
  return { ...incident, remedy: 'rebuild-all', advice };
}

export const applicationStopped = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'application-stopped',
  problem: 'is down: its Erlang runtime runs, but the RabbitMQ application is stopped',
  evidence: ['This is not a pause by cluster_partition_handling.'],
  advice: `Find out who stopped it, then start it: ${commandToType('start_app', [], { node: name })}`,
});

export const starting = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'starting',
  problem: 'is down, and its broker is starting',
  evidence: [],
  advice: `Wait until it has started: ${containerOfNode(name) ? commandToType('await_startup', [], { node: name }) : commandToType('start-node', [name])}`,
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
  lines(
    'Do not use start_app, force_boot or reset before you know why the node is down.',
    startAdvice(name, 'This command checks the machine first, and then starts the node'),
    ifGone(name, minority),
  );

export function unseen({ name, refusesLogin, unseen: reason }: NodeFacts, peers: Names, minority?: Side): Incident {
  const without = `Without access to its machine (${reason}), rabbitctl cannot tell`;
  if (refusesLogin && peers.length > 0) {
    return {
      node: name,
      cause: 'unclear',
      problem: `answers, but refuses the login that ${subject(peers, 'accepts', 'accept')}, and is down for them`,
      evidence: [`It has other users, so it may have lost its data. ${without} for certain.`],
      advice: `Do not reset the node before you know the cause. Examine it from a machine with ${containerOfNode(name) ? 'access to its container' : 'SSH access'}: ${commandToType('doctor', [name])}`,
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
  advice: `Examine it: ${commandToType('doctor', [name])}\n${blindAdvice(name, minority)}`,
});
