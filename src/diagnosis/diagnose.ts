import { disabledFlags } from '../checks/facts/boot-failures.ts';
import { isStrayId } from '../checks/nodes/cluster-id.ts';
import { goneForGoodAdvice, hasLostMajority } from '../checks/nodes/lost-majority.ts';
import { headOf, hostOf, shortHost } from '../config/addresses.ts';
import { brokerUnit } from '../machines/broker/broker-service.ts';
import { lines } from '../text/advice.ts';
import * as down from './down-texts.ts';
import { isMajority, type MachineFacts, type NodeFacts, ownMembers, runs, usesKhepri, viewOf } from './facts.ts';
import { givenUpBy, isGivenUp } from './given-up.ts';
import type { Incident } from './incident.ts';
import * as majority from './majority-texts.ts';
import * as membership from './membership-texts.ts';
import * as partitions from './partition-texts.ts';
import { compareData, largestSide, type Side, sideOf } from './sides.ts';

/**
 * Says why a node is not a working member of its cluster, from the facts about it and the other nodes. Undefined if
 * they show nothing wrong with this node: of two sides that do not see each other, the smaller one has the incident.
 */
export function diagnose(name: string, facts: readonly NodeFacts[]): Incident | undefined {
  const node = facts.find((one) => one.name === name);
  if (node === undefined) return undefined;
  const survivor = givenUpBy(node, facts);
  if (survivor !== undefined && isGivenUp(node, facts)) return majority.givenUp(node, survivor.name);
  // Nodes that were given up may run again, and outnumber the survivor.
  const all = facts.filter((one) => !isGivenUp(one, facts));
  const own = sideOf(node, all);
  const related = all.filter((other) => other !== node && !own?.names.includes(other.name) && areRelated(node, other));
  const scene = { node, all, peers: largestSide(related, all) };
  return own === undefined ? asLastSurvivor(scene, diagnoseSilent(scene)) : diagnoseRunning(scene, own);
}

interface Scene {
  readonly node: NodeFacts;
  readonly all: readonly NodeFacts[];
  /** The largest side that runs without the node. */
  readonly peers: Side | undefined;
}

const areRelated = (node: NodeFacts, other: NodeFacts): boolean =>
  ownMembers(node).includes(other.name) ||
  ownMembers(other).includes(node.name) ||
  compareData(node, [other]) === 'same';

const lacksMajority = ({ names, members, nodes }: Side): boolean =>
  hasLostMajority(names, members, nodes.some(usesKhepri));

/** The running side, if it is too small to remove the node. */
const minorityOf = ({ node, peers }: Scene): Side | undefined =>
  peers?.members.includes(node.name) && lacksMajority(peers) ? peers : undefined;

/** Adds the way out for a node that cannot serve without other members, of which none shows usable data. */
function asLastSurvivor({ node, all }: Scene, incident: Incident | undefined): Incident | undefined {
  if (incident === undefined || !['waiting', 'paused', 'stopped', 'boot-failure'].includes(incident.cause))
    return incident;
  const members = survivedMembers(node, all);
  if (members === undefined) return incident;
  return { ...incident, advice: lines(incident.advice, goneForGoodAdvice([node.name], members)) };
}

/** Returns the members if this node is the only one of them that shows usable data. */
function survivedMembers(node: NodeFacts, all: readonly NodeFacts[]): readonly string[] | undefined {
  const members = ownMembers(node).length > 0 ? ownMembers(node) : all.map(({ name }) => name);
  const others = all.filter((other) => other !== node && members.includes(other.name));
  const isLost = (other: NodeFacts) =>
    compareData(other, [node]) === 'different' ||
    (!runs(other) && (other.machine?.data === undefined || other.machine.damaged !== undefined));
  return node.machine?.data !== undefined && others.length > 0 && others.every(isLost) ? members : undefined;
}

function diagnoseRunning(scene: Scene, own: Side): Incident | undefined {
  const { node, peers } = scene;
  const idOf = (name: string) => own.nodes.find((one) => one.name === name)?.clusterId;
  if (isStrayId(node.clusterId, own.members.map(idOf))) return membership.stray(node);
  const isOnlySide = peers === undefined || peers.nodes.every((other) => compareData(other, [node]) === 'different');
  if (isOnlySide && lacksMajority(own)) return majority.lostMajority(node, own);
  if (peers === undefined || !peers.members.includes(node.name)) return undefined;
  if (own.members.length === 1) return diagnoseAlone(node, peers);
  if (own.members.join() !== peers.members.join()) return undefined;
  const isSplit = [...own.nodes, ...peers.nodes].some((one) => viewOf(one)?.partitions?.length);
  if (own.names.some((name) => peers.names.includes(name)))
    return partitions.partialPartition(
      node,
      peers.names.filter((name) => !own.names.includes(name)),
    );
  if (own.names.length > peers.names.length && isMajority(own.names.length, own.members)) return undefined;
  const unreached = peers.names.filter((name) => node.runtime?.connected?.includes(name) === false);
  if (!isSplit || unreached.length > 0) return cookieMismatch(scene) ?? partitions.cutOff(node, peers.names);
  if (isMajority(peers.names.length, peers.members)) return partitions.partitioned(node, own.names, peers.names);
  const apart = scene.all.filter((one) => runs(one) && own.members.includes(one.name) && !own.names.includes(one.name));
  return apart.every(({ name }) => peers.names.includes(name))
    ? partitions.evenPartition(node, own.names, peers.names)
    : partitions.manySides(
        node,
        apart.map(({ name }) => name),
      );
}

/** The node lists only itself, and the others still list it. It has lost its data, or it has removed them. */
function diagnoseAlone(node: NodeFacts, peers: Side): Incident {
  const data = compareData(node, peers.nodes);
  return data === 'different' && peers.agrees
    ? membership.empty(node, peers.names)
    : membership.alone(node, peers.names, data === 'same');
}

function diagnoseSilent(scene: Scene): Incident | undefined {
  const { node, peers } = scene;
  const { machine, runtime } = node;
  if (node.dead !== undefined) return down.deadContainer(node, node.dead);
  // Its HTTP API is the problem, as with a drained node.
  if (peers?.names.includes(node.name) && machine?.hasProcess !== false && runtime === undefined) return undefined;
  if (machine === undefined && runtime === undefined) return diagnoseUnseen(scene);
  if (machine !== undefined && runtime === undefined && isRenamed(node.name, machine))
    return membership.renamed(node, machine);
  const isPaused = runtime?.paused ?? (machine?.hasProcess === true && machine.lastLogged === 'paused');
  if (isPaused && runtime?.application !== 'booting') return cookieMismatch(scene) ?? diagnosePaused(scene);
  return (
    membershipConflict(scene) ??
    cookieMismatch(scene) ??
    diagnoseDamage(scene) ??
    diagnoseWaiting(scene) ??
    diagnoseProcess(scene)
  );
}

/** If the last node with data lacks this one for a majority, that matters more than why its machine is out of sight. */
function diagnoseUnseen(scene: Scene): Incident {
  const { node, all, peers } = scene;
  const minority = minorityOf(scene);
  const survivor = all.find((other) => survivedMembers(other, all)?.includes(node.name));
  const lacksIt = minority !== undefined || (peers === undefined && survivor?.machine?.hasProcess === true);
  if (survivor === undefined || !lacksIt || node.refusesLogin) return down.unseen(node, peers?.names ?? [], minority);
  return majority.unreached(node, survivor.name, survivedMembers(survivor, all) ?? []);
}

function diagnoseDamage({ node, peers }: Scene): Incident | undefined {
  const { machine } = node;
  if (machine?.damaged === undefined) return undefined;
  const side = peers?.members.includes(node.name) ? peers : undefined;
  return down.damagedData(node, machine, side, side !== undefined && !lacksMajority(side));
}

/** The package's service names its broker after the host, unless NODENAME has a host part. */
function isRenamed(name: string, machine: MachineFacts): boolean {
  const { hostNames, hasProcess, hasFixedName, data, others, unit } = machine;
  // `hostname -f` fails without DNS.
  const host = hostNames.some((one) => one.includes('.')) ? hostOf(name) : shortHost(hostOf(name));
  if (hasProcess || hasFixedName || data === undefined || hostNames.includes(host)) return false;
  return unit === brokerUnit || hostNames.some((one) => others.includes(`${headOf(name)}@${one}`));
}

function diagnosePaused({ node, all }: Scene): Incident {
  const members = ownMembers(node);
  const stopped = all.filter((other) => members.includes(other.name) && isStopped(other)).map(({ name }) => name);
  const lacksOnlyStopped = stopped.length > 0 && !isMajority(members.length - stopped.length, members);
  const unreached = members.filter((name) => name !== node.name && node.runtime?.connected?.includes(name) !== true);
  return lacksOnlyStopped ? partitions.pausedWithoutPeers(node, stopped) : partitions.paused(node, unreached);
}

const isStopped = ({ machine }: NodeFacts): boolean =>
  machine !== undefined && !machine.hasProcess && machine.service !== 'unknown';

/** The node's data and the running nodes disagree on whether it is a member. */
function membershipConflict({ node, all, peers }: Scene): Incident | undefined {
  if (peers === undefined) return undefined;
  const data = compareData(node, peers.nodes);
  if (peers.members.includes(node.name)) {
    const isEmpty = data === 'different' && peers.agrees && ownMembers(node).every((name) => name === node.name);
    return isEmpty ? membership.empty(node, peers.names) : undefined;
  }
  const isListedElsewhere = all.some((other) => runs(other) && ownMembers(other).includes(node.name));
  const listsPeers = ownMembers(node).some((name) => peers.names.includes(name));
  if (data === 'same' && !isListedElsewhere && peers.agrees) {
    if (listsPeers) return membership.forgotten(node, peers.names);
    if (usesKhepri(node) && node.runtime?.view === undefined) return membership.formerMember(node, peers.names);
  }
  return listsPeers ? membership.disowned(node, peers.names, data) : undefined;
}

function cookieMismatch({ node, peers }: Scene): Incident | undefined {
  const own = node.machine?.cookie;
  const known = peers?.members.includes(node.name) ? peers.nodes.filter(({ machine }) => machine?.cookie) : [];
  if (own === undefined || known.length === 0 || known.some(({ machine }) => machine?.cookie === own)) return undefined;
  return down.cookie(
    node,
    known.map(({ name }) => name),
  );
}

/** Mnesia waits for a node that ran when this one stopped, because it may have newer tables. Khepri waits for a majority. */
function diagnoseWaiting({ node, all }: Scene): Incident | undefined {
  const { machine, runtime } = node;
  const members = ownMembers(node);
  const khepri = usesKhepri(node) === true;
  const isBooting = runtime === undefined ? machine?.hasProcess === true : runtime.application === 'booting';
  if (!isBooting || (!khepri && machine?.lastLogged !== 'waiting')) return undefined;
  const outlived = machine?.data?.ranWith.filter((name) => name !== node.name) ?? [];
  const awaited = khepri || outlived.length === 0 ? members.filter((name) => name !== node.name) : outlived;
  const factsOf = (name: string) => all.find((other) => other.name === name) ?? { name };
  const isUp = (other: NodeFacts) => runs(other) || other.runtime?.application === 'booting';
  const missing = awaited
    .map(factsOf)
    .filter((other) => !isUp(other) || runtime?.connected?.includes(other.name) === false);
  const hasEnough = khepri
    ? isMajority(members.length - missing.length, members)
    : awaited.map(factsOf).some((other) => runs(other) && !missing.includes(other));
  if (missing.length === 0 || hasEnough) return undefined;
  const namesOf = (isOne: (other: NodeFacts) => boolean) => missing.filter(isOne).map(({ name }) => name);
  return down.waiting(node, khepri, {
    all: namesOf(() => true),
    running: namesOf(isUp),
    stopped: namesOf(isStopped),
  });
}

function diagnoseProcess(scene: Scene): Incident {
  const { node, peers } = scene;
  const { machine, runtime } = node;
  if (runtime?.application === 'stopped' && runtime.paused === false && machine?.service !== 'activating')
    return down.applicationStopped(node);
  if (machine?.staleName && runtime === undefined && ['activating', 'failed'].includes(machine.service))
    return down.staleName(node, machine.staleName);
  if (machine?.bootFailure === disabledFlags)
    return down.upgradedWithoutFlags(node, machine, peers !== undefined || ownMembers(node).length === 1);
  if (machine?.bootLoop) return down.bootFailure(node, machine);
  if (machine?.bootFailure !== undefined || (machine?.lastLogged === 'failed' && machine.service !== 'inactive'))
    return down.bootFailure(node, machine);
  if (runtime?.application === 'booting' || machine?.service === 'activating') return down.starting(node);
  if (machine === undefined || !isStopped(node)) return down.unexplained(node, minorityOf(scene));
  // With Mnesia, the others cannot boot before the node that stopped last. So they ran apart from it, or were forced.
  if (usesKhepri(node) === false && peers?.members.includes(node.name) && machine.data?.ranWith.join() === node.name)
    return partitions.stoppedApart(node, peers.names);
  const standsAlone =
    machine.givenUp !== undefined && scene.all.every((other) => other === node || givenUpBy(other, [node]));
  if (standsAlone) return majority.stoppedSurvivor(node);
  const hasCluster =
    peers !== undefined && (usesKhepri(node) === false || isMajority(peers.names.length, peers.members));
  return down.stopped(node, machine, hasCluster, minorityOf(scene));
}
