import type { ClusterNode } from '../../api/nodes.ts';
import type { Overview } from '../../api/overview.ts';
import { commandToType, startAdvice } from '../../text/advice.ts';
import { firstNode, type NamedNode } from '../facts/node-queries.ts';
import { answering, membersOf, ownView, rowOf, type Snapshot, whyUnreported } from '../facts/snapshot.ts';
import { drainedNodes, type NodeView, viewsOf } from '../facts/views.ts';
import {
  type HealthFinding,
  joinNames,
  mergeOutcomes,
  notChecked,
  type Outcome,
  outcome,
  subjectsNamed,
} from '../finding.ts';
import { checkReach, hangingAdvice, hangs, withDescriptors } from './reach.ts';

/** Compares the nodes' views to find membership conflicts and nodes that are down, partitioned or drained. */
export async function checkMembership(snapshot: Snapshot): Promise<Outcome> {
  const members = membersOf(snapshot.nodes);
  const compared = compareViews(observersOf(snapshot), members);
  const dissenting = new Set(compared.flatMap(({ kind, node }) => (kind === 'members' ? [node] : [])));
  const booting = snapshot.nodes.filter(({ isBooting }) => isBooting).map(({ name }) => name);
  const found = compared.filter((disagreement) => {
    if (disagreement.kind === 'down')
      return members.includes(disagreement.node) && !booting.includes(disagreement.node);
    // Nodes that still list a reset node cannot see it, but that is not a network partition.
    return disagreement.kind !== 'apart' || !(dissenting.has(disagreement.node) || dissenting.has(disagreement.from));
  });
  const drained = await firstNode(snapshot, 'maintenance', (via) => checkMaintenance(via, via.view, booting));
  const isOut = new Set([...booting, ...[...found, ...drained.found].flatMap(({ node }) => node ?? [])]);
  const hanging = new Set(snapshot.nodes.filter(hangs).map(({ name }) => name));
  const all = mergeOutcomes([
    outcome([
      ...booting.map(bootingFinding),
      ...found.map((disagreement) => disagreementFinding(disagreement, hanging)),
      ...configuredNonMembers(snapshot, members),
    ]),
    drained,
    ...unknownPartitions(snapshot, members),
    checkReach(snapshot, members, isOut),
  ]);
  return { ...all, found: await Promise.all(all.found.map((finding) => withDescriptors(finding, snapshot))) };
}

const observersOf = ({ nodes }: Snapshot) => nodes.map((node) => ({ ...node, view: ownView(node) }));

const bootingFinding = (node: string): HealthFinding => ({
  check: 'running',
  level: 'critical',
  node,
  problem: 'has not finished booting: it accepts no AMQP clients yet',
  advice: `Wait for it: ${commandToType('await_startup', [], { node })}`,
});

/** Nodes that see each other again may still have separate databases. Only their lists of partitions show that. */
function unknownPartitions({ nodes }: Snapshot, members: readonly string[]): readonly Outcome[] {
  const rows = answering(nodes).flatMap(({ view }) => view);
  const running = members.filter((name) => rowOf(name, nodes) !== undefined);
  return (members.length < 2 ? [] : running)
    .filter((name) => !rows.some((row) => row.name === name && row.partitions !== undefined))
    .map((name) => notChecked(['partitions'], whyUnreported('partitions', name, nodes), name));
}

/** Describes a disagreement between views. `hanging` names the nodes that accept connections but do not answer. */
export function disagreementFinding(found: Disagreement, hanging: ReadonlySet<string> = new Set()): HealthFinding {
  const { node } = found;
  switch (found.kind) {
    case 'members':
      return {
        check: 'members',
        level: 'critical',
        node,
        objects: subjectsNamed('node', found.counts),
        problem: `counts ${found.counts.join(', ')} as members, unlike the others`,
        advice: memberListAdvice(found),
      };
    case 'down':
      if (hanging.has(node)) {
        const problem = 'is reported down by its peers, and hangs: its port accepts connections but does not answer';
        return { check: 'running', level: 'critical', node, problem, advice: hangingAdvice(node) };
      }
      return {
        check: 'running',
        level: 'critical',
        node,
        problem: 'is down',
        advice: `${startAdvice(node, 'Start it')}\nIf it never comes back: ${commandToType('remove-node', [node])}`,
      };
    case 'apart':
      return {
        check: 'partitions',
        level: 'critical',
        node,
        objects: [{ kind: 'node', name: found.from }],
        problem: `does not see ${found.from}: the cluster is partitioned`,
        advice: `Fix the network (port 25672, both directions) or the Erlang cookie. With Mnesia, one side must then restart.\nTo find the cause, and the side that must restart: ${commandToType('doctor')}`,
      };
  }
}

/** Commands that change the members go through a node of the majority, because this node knows other members. */
function memberListAdvice({ node, counts, isListed, majority: [via] }: MemberListDisagreement): string {
  const status = commandToType('cluster_status', [], { node });
  if (counts.length > 1)
    return `A node may be joining or leaving. If its list stays different, see its status: ${status}`;
  if (!isListed) {
    return `To make it a member: ${commandToType('add-node', [node], { node: via })}\nOr remove it from the config file.`;
  }
  if (via === undefined) {
    return `Either this node was reset, or it has removed the other members. Find out which nodes have your data before you stop a node: ${status}`;
  }
  return `It was probably reset, and the others still list it. To check that, and to join it again: ${commandToType('repair-node', [node])}`;
}

/** Finds nodes of the config file that are not members and do not answer. The comparison of views covers those that answer. */
function configuredNonMembers(snapshot: Snapshot, members: readonly string[]): readonly HealthFinding[] {
  const nodes = observersOf(snapshot);
  const silent = nodes.filter(({ name, view }) => view === undefined && !members.includes(name) && members.length > 0);
  // A node that has lost its data lists only itself, and a join would erase the nodes that still have theirs.
  const isCertain = members.length > silent.length;
  return silent.map(({ name, problem, indirect }) => {
    const finding = { check: 'members', level: 'warning', node: name } as const;
    const reason = problem?.message ?? indirect ?? '';
    if (!isCertain) {
      return {
        ...finding,
        problem: `is named in the config file, but ${joinNames(members)} ${members.length === 1 ? 'does' : 'do'} not list it, and it cannot be asked: ${reason}`,
        advice: `Either this node has not joined yet, or ${joinNames(members)} lost the data of the cluster.\nDo not join, reset or remove any node until you know which. Examine it: ${commandToType('doctor', [name])}`,
      };
    }
    return {
      ...finding,
      problem: `is named in the config file, but is not a member and does not answer: ${reason}`,
      advice: `${startAdvice(name, 'Start it')}\nThen make it a member: ${commandToType('add-node', [name], { node: majorityOf(nodes, members)[0] })}\nOr remove it from the config file.`,
    };
  });
}

/**
 * Finds drained nodes. One node's view is enough: all nodes share the maintenance status. A node that is down or
 * booting keeps the mark of its drain, but the end of its boot removes it.
 */
export const checkMaintenance = async (
  via: NamedNode,
  view: readonly ClusterNode[],
  booting: readonly string[] = [],
): Promise<readonly HealthFinding[]> =>
  [...(await drainedNodes(via, viewsOf(view)))]
    .filter((node) => !booting.includes(node) && !view.some(({ name, running }) => name === node && running === false))
    .map((drained) => ({
      check: 'maintenance',
      level: 'warning',
      node: drained,
      problem: 'is under maintenance: it accepts no clients and leads no queues',
      advice: `Continue the run that drained it, or end the maintenance: ${commandToType('revive', [], { node: drained })}`,
    }));

/** A node and its responses. Either response proves that it runs. */
interface Observer {
  readonly name: string;
  readonly view?: readonly ClusterNode[] | undefined;
  readonly overview?: Overview | undefined;
}

/** A node's member list differs from the actual members. */
interface MemberListDisagreement {
  readonly kind: 'members';
  readonly node: string;
  readonly counts: readonly string[];
  /** The node is one of the actual members. */
  readonly isListed: boolean;
  /** The members that report the actual members. Empty unless they are more than half. */
  readonly majority: readonly string[];
}

/** A problem found by comparing the views of all nodes. Reported once, even if several nodes see it. */
export type Disagreement =
  | MemberListDisagreement
  | { readonly kind: 'down'; readonly node: string }
  /** Both run, and this one does not see the other. */
  | { readonly kind: 'apart'; readonly node: string; readonly from: string };

/** Compares each node's view with the actual members. */
export function compareViews(nodes: readonly Observer[], members: readonly string[]): readonly Disagreement[] {
  const wanted = members.toSorted();
  const answering = new Set(nodes.filter(({ view, overview }) => view ?? overview).map(({ name }) => name));
  const majority = majorityOf(nodes, members);
  const found = nodes.flatMap(({ name, view }) =>
    view === undefined ? [] : compareOneView(name, viewsOf(view), { wanted, answering, majority }),
  );
  return [...new Map(found.map((disagreement) => [JSON.stringify(disagreement), disagreement])).values()];
}

/** Returns the nodes that list exactly these members, if they are more than half of the members. */
export function majorityOf(nodes: readonly Observer[], members: readonly string[]): readonly string[] {
  const wanted = members.toSorted().join();
  const agreeing = nodes.filter(
    ({ view }) =>
      view
        ?.map(({ name }) => name)
        .toSorted()
        .join() === wanted,
  );
  return agreeing.length > members.length / 2 ? agreeing.map(({ name }) => name) : [];
}

function compareOneView(
  name: string,
  views: readonly NodeView[],
  {
    wanted,
    answering,
    majority,
  }: { wanted: readonly string[]; answering: ReadonlySet<string>; majority: readonly string[] },
): readonly Disagreement[] {
  const counts = views.map((peer) => peer.name).toSorted();
  return [
    ...(counts.join() === wanted.join()
      ? []
      : [{ kind: 'members', node: name, counts, isListed: wanted.includes(name), majority } as const]),
    ...views.flatMap((peer): readonly Disagreement[] => [
      ...(peer.running ? [] : [notSeen(name, peer.name, answering)]),
      ...(peer.partitions ?? []).map((other) => ({ kind: 'apart', node: peer.name, from: other }) as const),
    ]),
  ];
}

/** A partitioned node may fail some requests: one answer proves that it runs. */
const notSeen = (by: string, node: string, answering: ReadonlySet<string>): Disagreement =>
  answering.has(node) ? { kind: 'apart', node: by, from: node } : { kind: 'down', node };
