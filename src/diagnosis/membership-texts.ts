// The problem, the evidence and the advice for a node whose data, name or members are not those of its cluster.

import { strayAdvice, strayMessage } from '../checks/nodes/cluster-id.ts';
import { headOf, hostOf } from '../config/addresses.ts';
import { brokerUnit } from '../machines/broker/broker-service.ts';
import { commandOnMachine, commandToType, containerOfNode, lines, throughNodeTool } from '../text/advice.ts';
import { type MachineFacts, type NodeFacts, runs } from './facts.ts';
import type { Incident } from './incident.ts';
import { and, type Names, subject } from './phrases.ts';

const rejoinAdvice = (name: string): string =>
  `If it is meant to be gone, keep it stopped and remove it from the config file.\nTo move its data aside and join it again: ${commandToType('repair-node', [name])}`;

export const forgotten = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'forgotten',
  remedy: 'rejoin',
  forbidsStart: true,
  problem: 'was removed from the cluster while it was away, and cannot boot with its old data',
  evidence: [`Its data has the id of this cluster, but ${subject(peers, 'does', 'do')} not list it as a member.`],
  advice: `Starting it or waiting does not help.\n${rejoinAdvice(name)}`,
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
  problem: `counts ${and(peers)} as members, but is missing from their list of members`,
  evidence: [
    {
      different: 'The other nodes have a different cluster id than this node, so they may have lost their data.',
      same: 'The running nodes disagree on the members.',
      unknown:
        'The cluster ids could not be read, so rabbitctl cannot tell whether the other nodes removed this node or lost their own data.',
    }[data],
  ],
  advice: `Do not reset it: it may have the only copy of your data. Check whether the other nodes have your queues: ${commandToType('list_queues', [], { node: peers[0], 'all-vhosts': true })}`,
});

export const empty = (node: NodeFacts, peers: Names): Incident => ({
  node: node.name,
  cause: 'empty',
  remedy: 'rejoin',
  problem: `has lost its data or was reset, and ${runs(node) ? 'runs' : 'would start'} as a standalone node`,
  evidence: [
    `${subject(peers, 'lists', 'list')} it as a member, but it lists only itself.`,
    `Its data in ${node.machine?.directory} has a different cluster id than the data of the other nodes.`,
  ],
  advice: `If the old data still exists, as on a disk that is not mounted, stop the node and put the data back.\nOtherwise, join it again: ${commandToType('repair-node', [node.name])}`,
});

export const stray = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'empty',
  remedy: 'rejoin',
  problem: strayMessage,
  advice: strayAdvice(name),
  evidence: ['Its metadata store has another cluster id than that of the majority.'],
});

export const alone = ({ name, unseen, refusesLogin }: NodeFacts, peers: Names, isSameData: boolean): Incident => ({
  node: name,
  cause: 'unclear',
  problem: `runs alone, although ${subject(peers, 'lists', 'list')} it as a member`,
  evidence: [
    isSameData
      ? 'Its data has the id of this cluster: it has probably removed the others.'
      : `It was reset, or it has removed the others. rabbitctl cannot tell which without the cluster ids on the machines${unseen === undefined ? '' : ` (${unseen})`}.`,
  ],
  advice: throughNodeTool(
    refusesLogin ? name : undefined,
    () =>
      `Find out which side has your data before you stop a node: ${commandToType('cluster_status', [], { node: name })}`,
  ),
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
          twin !== undefined && `Stop that node, ${commandOnMachine(name, ['systemctl', 'stop', brokerUnit])}`,
          `Restore the host name, ${commandOnMachine(name, ['hostnamectl', 'set-hostname', hostOf(name)])}`,
          `Or keep the new host name, and set NODENAME=${name} in /etc/rabbitmq/rabbitmq-env.conf. ${hostOf(name)} must still resolve.`,
          `Then start it: ${commandToType('start-node', [name])}`,
        ),
  };
}
