// The problem, the evidence and the advice for a cluster without a majority, and the nodes that it has given up.

import { goneForGoodAdvice, lostMajorityMessage } from '../checks/nodes/lost-majority.ts';
import { brokerUnit } from '../machines/broker/broker-service.ts';
import { commandOnMachine, commandToType, containerOfNode, lines, startAdvice } from '../text/advice.ts';
import { hasBroker, type NodeFacts, runs, usesKhepri } from './facts.ts';
import type { Incident } from './incident.ts';
import { and, type Names } from './phrases.ts';
import type { Side } from './sides.ts';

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
      wanted.length > 0 && 'Bring the missing nodes back if you can, because that loses nothing:',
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
    problem: isUp ? `runs, although ${survivor} has given it up` : `was given up by ${survivor}, and must stay down`,
    evidence: [
      `With its old data, it forms a second cluster with the same queues. With the Erlang cookie of ${survivor}, it also erases confirmed messages there.`,
    ],
    advice: lines(
      isUp && `Keep clients away from it, and stop it, ${stop}`,
      `To move its data aside and join it again${machine === undefined && !isUp ? ', once its machine is back' : ''}: ${rejoin}`,
      'If it is meant to be gone, erase its disk and remove it from the config file.',
    ),
  };
}

export const stoppedSurvivor = ({ name }: NodeFacts): Incident => ({
  node: name,
  cause: 'stopped',
  problem: 'is stopped',
  evidence: ['This node has been told that the other nodes are gone for good.'],
  advice: `Start only this node: ${commandToType('start-node', [name])}`,
});
