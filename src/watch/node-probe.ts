import { getOverview, identityColumns } from '../api/overview.js';
import type { Cluster, Node } from '../cluster/cluster.js';
import { memberNames } from '../cluster/discovery.js';
import { shortReason } from '../cluster/failover-api.js';
import { CheckFailed, CliError, DataError, Interrupted, TimedOut, Unavailable } from '../errors.js';
import { stopwatch } from '../stopwatch.js';
import type { HttpRecord } from './record.js';

/**
 * Measures whether a node answers at its own address, and its latency in ms. Sends one small request per interval,
 * unless one is pending.
 */
export class NodeProbe {
  /** Result of the last request; undefined until the first one finishes. */
  http: HttpRecord | undefined;
  version: string | undefined;
  /** Why it did not answer. */
  error: CliError | undefined;
  /** An unexpected error, to be passed to the caller that awaits the next record. */
  defect: unknown;
  #asking: Promise<void> | undefined;

  constructor(readonly node: Node) {}

  /** Resolves when the node answers or the request times out; never rejects. */
  ask(): Promise<void> {
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #ask(): Promise<void> {
    const { name, api } = this.node;
    const elapsed = stopwatch();
    const took = () => Math.round(elapsed());
    try {
      const { node, rabbitmq_version } = await getOverview(api, identityColumns);
      if (node !== undefined && name.includes('@') && node !== name)
        throw new Unavailable(`${node} answers at this address`);
      this.http = { answers: true, milliseconds: took(), problem: null };
      this.version = rabbitmq_version;
      this.error = undefined;
    } catch (error) {
      if (!(error instanceof CliError)) {
        this.defect = error;
        return;
      }
      if (error instanceof Interrupted) return;
      this.http = { answers: false, milliseconds: took(), problem: describeProbeError(error) };
      this.error = error;
    }
  }
}

/** Returns a reason short enough for a table column. */
export function describeProbeError(error: CliError): string {
  if (error instanceof TimedOut) return 'no answer in time';
  return error instanceof Unavailable ? shortReason(error) : (error.message.split('\n', 1)[0] ?? '');
}

/**
 * Returns all members and configured nodes, or only the configured ones if no node answers. Throws NotPermitted and
 * settings errors. Uses only HTTP and runs nothing on a machine.
 */
export async function nodesToWatch(cluster: Cluster): Promise<readonly Node[]> {
  try {
    const names = await memberNames(cluster.api);
    // Resolve the name of a member configured only by address, or it would be watched twice.
    if (cluster.nodes.some(({ name }) => !name.includes('@'))) await cluster.target();
    return [...new Set([...(await cluster.named(names)), ...cluster.nodes])];
  } catch (error) {
    if (![Unavailable, TimedOut, CheckFailed, DataError].some((Kind) => error instanceof Kind)) throw error;
    return cluster.nodes;
  }
}
