import { getOverview, identityColumns } from '../api/overview.ts';
import { type Clock, stopwatch } from '../async/clock.ts';
import { hasBooted } from '../cluster/booted.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { memberNames } from '../cluster/discovery.ts';
import { shortReason } from '../cluster/failover-api.ts';
import { CheckFailed, CliError, DataError, Interrupted, TimedOut, Unavailable } from '../errors.ts';
import type { HttpRecord } from './record.ts';

interface TimedResult<T> {
  /** Request time in ISO 8601. */
  readonly time: string;
  readonly value: T;
}

/** Runs one background request at a time and keeps the latest result. */
export class BackgroundRequest<T> {
  last: TimedResult<T> | undefined;
  /** Why the last request failed, if it did. */
  failure: string | undefined;
  /** An unexpected error (not a CliError). */
  defect: unknown;
  readonly #clock: Clock;
  #asking: Promise<void> | undefined;
  #due = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Starts a request unless one is pending, or less than `backoffFactor` times the last request's duration has passed since
   * its start. Resolves when none is pending; never rejects.
   */
  ask(time: string, backoffFactor: number, request: (() => Promise<T>) | undefined): Promise<void> {
    if (request !== undefined && this.#asking === undefined && this.#clock.now() >= this.#due)
      this.#asking = this.#answer(time, backoffFactor, request);
    return this.#asking ?? Promise.resolve();
  }

  /** Returns the latest result if it was requested at or after `time` (ms since 1970). */
  since(time: number): TimedResult<T> | undefined {
    return this.last !== undefined && Date.parse(this.last.time) >= time ? this.last : undefined;
  }

  async #answer(time: string, backoffFactor: number, request: () => Promise<T>): Promise<void> {
    const started = this.#clock.now();
    try {
      this.last = { time, value: await request() };
      this.failure = undefined;
    } catch (error) {
      if (error instanceof CliError) this.failure = describeProbeError(error);
      else this.defect = error;
    } finally {
      this.#asking = undefined;
      this.#due = started + (this.#clock.now() - started) * backoffFactor;
    }
  }
}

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

  readonly node: Node;

  constructor(node: Node) {
    this.node = node;
  }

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
      const milliseconds = took();
      // HTTP answers before the boot ends, and with Mnesia the members report the node as running by then.
      const isBooting = this.http?.answers !== true && (await hasBooted(this.node)) === false;
      this.http = { answers: !isBooting, milliseconds, problem: isBooting ? 'still booting' : null };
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
