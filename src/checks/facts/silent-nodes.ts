import { NoConnectionInTime } from '../../api/errors.ts';
import { getCurrentUser } from '../../api/users.ts';
import { never, pause } from '../../async/clock.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { forProbes, lookFrom, noAnswer, type Sight } from '../../cluster/sight.ts';
import { type CliError, TimedOut } from '../../errors.ts';
import { SilentMachine } from '../../ssh/connect-failures.ts';

/** Why a node's answers will not come. */
export interface Silence {
  readonly problem: CliError;
  readonly answersWhoami: boolean;
  /** The node does not answer this client, and a peer gets no answer from it either. */
  readonly isMissed?: boolean;
  /** Present if the node waits for peers. */
  readonly sight?: Sight;
}

/**
 * Returns a function for a node that is slow to answer. It resolves as soon as two sources show that waiting is of no
 * use, and never for a node that is only busy.
 */
export function explainingSilence(nodes: readonly Node[]): (node: Node) => Promise<Silence> {
  const names = nodes.map(({ name }) => name).filter((name) => name.includes('@'));
  const sights = new Map<Node, Promise<Sight | undefined>>();
  const sightOf = (node: Node) => sights.getOrInsertComputed(node, () => lookFrom(node, names).whole);
  return async (node) => {
    // The peers look while the probe runs.
    const seen = nodes.map(async (peer) => ((await sightOf(peer))?.missing.includes(node.name) ? true : never()));
    const problem = await getCurrentUser(forProbes(node.address, { deadline: 4000 })).then(
      () => undefined,
      (error: CliError) => noAnswer(error) ?? error,
    );
    if (problem instanceof TimedOut) return { problem, answersWhoami: false, isMissed: await Promise.race(seen) };
    const sight = await sightOf(node);
    if (!sight?.awaited.length) return never();
    const waits = new TimedOut(`its requests about the cluster wait for ${sight.awaited.join(' and ')}`);
    return { problem: waits, answersWhoami: true, sight };
  };
}

/** Returns an error if the machine of a missed node takes neither a connection to HTTP nor, within `ms`, a login. */
export async function silenceOfMachine(
  { host }: Node,
  { problem, isMissed }: { readonly problem?: CliError | undefined; readonly isMissed?: boolean },
  ms: number,
): Promise<SilentMachine | undefined> {
  if (!isMissed || !(problem instanceof NoConnectionInTime)) return undefined;
  const login = host.run(['true'], { deadline: 30_000 }).catch(noAnswer);
  if (await Promise.race([login.then(() => true), pause(ms)])) return undefined;
  return new SilentMachine(`${host.name} answers neither over SSH nor over HTTP, and the other nodes get no answer`, {
    hint: 'Check that the machine is up, and that its network works.',
  });
}

/**
 * Like `Cluster.members`, but resolves to undefined if a node answers while that list waits, as it does for a silent
 * peer. The caller then starts with the nodes of the config file.
 */
export function membersUnlessSlow(cluster: Cluster): Promise<readonly Node[] | undefined> {
  let isListed = false;
  const members = cluster.members().finally(() => {
    isListed = true;
  });
  const hurry = async () => {
    await pause(1500);
    if (isListed || cluster.nodes.length < 2) return never();
    const answers = cluster.nodes.map(({ address }) => getCurrentUser(forProbes(address)).catch(never));
    return Promise.race(answers).then(() => undefined);
  };
  return Promise.race([members, hurry()]);
}
