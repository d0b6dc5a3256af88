import { getGlobalParameter } from '../../api/parameters.ts';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { memberNames, sortedMembersViaTool } from '../../cluster/discovery.ts';
import { type LockRecord, lockParameter, lockRecordOf } from '../../cluster/stored-runs/lock-record.ts';
import { asUnknownUnlessUnreadable } from '../../cluster/stored-runs/stored-version.ts';
import { isFullName } from '../../config/addresses.ts';
import { asUnknown } from '../../errors.ts';
import { isUnreachable } from './unreachable.ts';

/** An unfinished run in this machine's journal. */
export interface OpenRun {
  readonly run: string;
  readonly members: readonly string[];
}

/**
 * Lets `cluster.api` fail over to every member, because a run may stop the node that the user named. If that node is
 * already out of service, looks for another member. If there is none, changes nothing: the operation then reports the
 * failure of its own first request, or works on a stopped cluster. Without `openRuns`, the named node must answer.
 */
export async function reachThroughAnyMember(cluster: Cluster, openRuns?: () => readonly OpenRun[]): Promise<void> {
  if (cluster.failOverTo === undefined) return;
  try {
    await cluster.failOverTo(await memberNames(cluster.api));
  } catch (error) {
    if (!isUnreachable(error) || openRuns === undefined) return asUnknown(error);
    const peer = await findPeer(cluster, openRuns());
    if (peer !== undefined) await cluster.failOverTo(peer.members, peer.node);
  }
}

interface Peer {
  readonly node: Node;
  readonly members: readonly string[];
  readonly lock: LockRecord | undefined;
}

/**
 * Takes names from the journal and the config file, then from the silent node's machine. All may be out of date, so a
 * peer must prove that it belongs to the same cluster: it lists that node, or has the lock of an open run.
 */
async function findPeer(cluster: Cluster, runs: readonly OpenRun[]): Promise<Peer | undefined> {
  const given = cluster.nodes.map(({ name }) => name).filter(isFullName);
  const isSameCluster = ({ members, lock }: Peer) =>
    given.some((name) => members.includes(name)) || runs.some(({ run }) => run === lock?.run);
  const known = [...runs.flatMap(({ members }) => members), ...(cluster.listedNames ?? [])];
  const peers = await askPeers(cluster, known);
  if (peers.some(isSameCluster) || cluster.nodes.length > 1) return peers.find(isSameCluster);

  const node = await cluster.target().catch(asUnknown);
  if (node === undefined) return undefined;
  const others = (await membersOnMachine(node)).filter((name) => name !== node.name && !known.includes(name));
  // The name behind a silent URL is a guess. It counts only if a run is at that node.
  return [...peers, ...(await askPeers(cluster, others))].find(
    (peer) => isSameCluster(peer) || peer.lock?.node === node.name,
  );
}

async function askPeers(cluster: Cluster, names: readonly string[]): Promise<readonly Peer[]> {
  const ask = async (node: Node): Promise<Peer> => {
    const [members, lock] = await Promise.all([memberNames(node.api), getGlobalParameter(node.api, lockParameter)]);
    return { node, members, lock: lockRecordOf(lock, members) };
  };
  const nodes = await cluster.named(names.filter(isFullName));
  return (await Promise.all(nodes.map((node) => ask(node).catch(asUnknownUnlessUnreadable)))).filter(
    (peer) => peer !== undefined,
  );
}

/** A drained node answers its node tool. A stopped node has its members in a file, unless it uses Khepri. */
async function membersOnMachine(node: Node): Promise<readonly string[]> {
  const [running, stopped] = await Promise.all([
    sortedMembersViaTool(node).catch(asUnknown),
    readStoppedMachine({ name: node.name, node }).catch(asUnknown),
  ]);
  return running ?? stopped?.members ?? [];
}
