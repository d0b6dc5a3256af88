// Up to 4.2, a broker records the start and the end of a connection in two processes. If the second is quicker, the
// connection stays in the list without statistics until the node restarts, and no request can close it.

import { type ClientConnection, isInStatistics } from '../api/connections.ts';
import { nodesIfPermitted } from '../api/nodes.ts';
import type { Clock } from '../async/clock.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { CliError, Interrupted } from '../errors.ts';
import type { Cluster } from './cluster.ts';

/** An open connection reaches the statistics with their next renewal. Three renewals leave a whole interval to spare. */
const renewals = 3;
/** Most connections have gone by then, and cost no question. */
const graceMs = 1000;

/** Prints the name of each listed connection whose process has ended. */
const staleNames =
  '[io:format("stale ~ts~n", [element(5, C)]) || C <- rabbit_connection_tracking:list_on_node(node()), P <- [element(6, C)], is_pid(P), node(P) =:= node(), not is_process_alive(P)], ok.';

/**
 * Tells which listed connections have ended, for a caller that polls. It asks the node, or else waits for its
 * statistics. A connection counts as open until one of them proves the opposite.
 */
export class StaleConnections {
  readonly #cluster: Pick<Cluster, 'api' | 'named'>;
  readonly #clock: Clock;
  readonly #seen = new Map<string, { readonly since: number; readonly uptimes: Set<number>; isStale?: boolean }>();
  readonly #withoutTool = new Set<string>();

  constructor(cluster: Pick<Cluster, 'api' | 'named'>, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
  }

  /** Returns the connections that may be open. Throws API errors. */
  async without(listed: readonly ClientConnection[]): Promise<readonly ClientConnection[]> {
    const now = this.#clock.now();
    const entryOf = ({ name = '' }: ClientConnection) =>
      this.#seen.getOrInsertComputed(name, () => ({ since: now, uptimes: new Set() }));
    const unknown = listed.filter((one) => now - entryOf(one).since >= graceMs && entryOf(one).isStale === undefined);
    await mapSideBySide([...Map.groupBy(unknown, ({ node = '' }) => node)], async ([node, connections]) => {
      const stale = await this.#askNode(node);
      const uptime = stale === undefined ? await this.#uptimeOf(node) : undefined;
      await mapSideBySide(connections, async (connection) => {
        const [{ name = '' }, entry] = [connection, entryOf(connection)];
        if (stale !== undefined) entry.isStale = stale.has(name);
        else if (uptime !== undefined && entry.uptimes.add(uptime).size > renewals)
          entry.isStale = !(await isInStatistics(this.#cluster.api, name));
      });
    });
    return listed.filter((connection) => !entryOf(connection).isStale);
  }

  /** Forgets all other connections, because a client can return from the same port, and so under the same name. */
  keepOnly(listed: readonly ClientConnection[]): void {
    const names = new Set(listed.map(({ name }) => name));
    for (const name of this.#seen.keys()) if (!names.has(name)) this.#seen.delete(name);
  }

  /** Undefined without SSH. Clients may be waiting, so a node that does not answer soon is not asked again. */
  async #askNode(name: string): Promise<ReadonlySet<string> | undefined> {
    if (this.#withoutTool.has(name)) return undefined;
    try {
      const [node] = await this.#cluster.named([name]);
      const output = await node?.tool('rabbitmqctl', ['eval', staleNames], { quiet: true, deadline: 5000 });
      if (output?.code === 0) return new Set(output.stdout.match(/(?<=^stale ).+$/gm));
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    }
    this.#withoutTool.add(name);
    return undefined;
  }

  /** It changes with each renewal of the node's statistics. Undefined without them, or without the tag monitoring. */
  async #uptimeOf(name: string): Promise<number | undefined> {
    return (await nodesIfPermitted(this.#cluster.api, ['name', 'uptime'])).find((node) => node.name === name)?.uptime;
  }
}
