// The problem, the evidence and the advice for a node that is paused, cut off or partitioned.

import { commandToType, containerOfNode, lines, startAdvice } from '../text/advice.ts';
import { type NodeFacts, usesKhepri } from './facts.ts';
import type { Incident } from './incident.ts';
import { and, type Names, networkAdvice, subject } from './phrases.ts';

export const paused = ({ name }: NodeFacts, unreached: Names): Incident => ({
  node: name,
  cause: 'paused',
  forbidsStart: true,
  problem: `has paused itself, because it is in a minority${unreached.length === 0 ? '' : `: it cannot reach ${and(unreached)}`}`,
  evidence: ['Its Erlang runtime runs, and has stopped RabbitMQ as cluster_partition_handling demands.'],
  advice: `Do not start it: it would run alone and split the cluster. It resumes by itself when it reaches the others.\n${networkAdvice(name)}`,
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
  advice: `The nodes do not form two sides, so rabbitctl cannot tell which to restart.\n${networkAdvice(name)}`,
});

const sideLoses =
  'the definitions that were changed on it during the partition, and the messages of queues that the other side does not have';

const divergence = (own: Names, peers: Names): string =>
  `The network works again, but Mnesia keeps two databases: one on ${and(own)}, one on ${and(peers)}.`;

/** A node that starts while another of its side runs could take its tables from that side. */
const restartLines = (side: Names): readonly string[] =>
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
    node: name,
    cause: 'partitioned',
    problem: `is on the smaller side of a lasting partition, separated from ${and(peers)}`,
    evidence: [divergence(own, peers)],
  } as const;
  const loss = `The smaller side must restart. It loses ${sideLoses}.\nQuorum queues and streams of both sides keep every confirmed message.`;
  if (own.length > 1 || containerOfNode(name))
    return {
      ...incident,
      advice: lines(loss, 'Stop all nodes of the smaller side before you start any of them:', ...restartLines(own)),
    };
  const advice = `${loss}\nTo list the losses and restart it: ${commandToType('repair-node', [name])}`;
  return { ...incident, advice, remedy: 'restart' };
}

export const stoppedApart = ({ name }: NodeFacts, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  remedy: 'restart',
  problem: `is stopped, and was partitioned from ${and(peers)} when it stopped`,
  evidence: [`Its data says that no other node ran when it stopped, but ${subject(peers, 'runs', 'run')}.`],
  advice: `When the node starts, it loses ${sideLoses}.\nTo list the losses, and to copy its data before the start: ${commandToType('repair-node', [name])}`,
});

export const evenPartition = ({ name }: NodeFacts, own: Names, peers: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  problem: `is partitioned from ${and(peers)}, and neither side has a majority`,
  evidence: [divergence(own, peers)],
  advice: lines(
    `You must choose the side that restarts. It loses ${sideLoses}.`,
    `Compare the sides: ${commandToType('diff-definitions', [name, peers[0] ?? ''])}`,
    `To discard the changes on ${and(own)}, run these commands in order:`,
    ...restartLines(own),
  ),
});

export const manySides = ({ name }: NodeFacts, apart: Names): Incident => ({
  node: name,
  cause: 'partitioned',
  problem: `is partitioned from ${and(apart)}, and no side has a majority`,
  evidence: ['Mnesia keeps a database on each of more than two sides.'],
  advice: lines(
    `You must choose the side that keeps its data. Each other side loses ${sideLoses}.`,
    `Compare the sides: ${commandToType('diff-definitions', [name, apart[0] ?? ''])}`,
    'Stop the nodes of all other sides before you start one.',
  ),
});
