import { LoginRefused } from '../api/errors.ts';
import { asRecord } from '../api/shapes.ts';
import { stopwatch } from '../async/clock.ts';
import { poll } from '../async/poll.ts';
import type { Node } from '../cluster/cluster.ts';
import { isTemporary } from '../cluster/retry.ts';
import { requireConnection } from '../cluster/tool-connection.ts';
import { asUnknown, CliError, NotOverHttp, TimedOut, Unavailable } from '../errors.ts';
import { isBooted } from './boot-end.ts';

interface BootWait {
  readonly limitMs: number;
  readonly apiOnly: boolean;
  readonly signal: AbortSignal;
  note(line: string): void;
  /** Gives a node that was silent at first its name, by which old versions list its listeners. */
  learnName(): Promise<unknown>;
}

/** A broker opens its HTTP port before it has its routes, and the users of its definitions. */
const openingMs = 30_000;

/**
 * Waits for the end of a node's boot, also while HTTP does not answer. If the node tool can take over, throws the error
 * that leads to it. Throws TimedOut and lasting errors of the API.
 */
export async function awaitBoot(node: Node, { limitMs, apiOnly, signal, note, learnName }: BootWait): Promise<void> {
  let failure: CliError | undefined;
  let sinceOutage: (() => number) | undefined;
  let handOver: Promise<unknown> | undefined;
  const attempt = async (ended: AbortSignal) => {
    try {
      if (sinceOutage !== undefined) await learnName();
      const isOver = await isBooted(node);
      failure = undefined;
      return isOver;
    } catch (error) {
      const cause = error instanceof NotOverHttp ? error.cause : error;
      if (!(cause instanceof CliError)) throw error;
      failure = cause;
      if (!mayPass(cause)) {
        const isOpening = sinceOutage !== undefined && sinceOutage() < openingMs;
        if (isOpening && (cause instanceof LoginRefused || cause instanceof Unavailable)) return false;
        throw error;
      }
      // Only once: a machine may ban an address after repeated failures to log in.
      if (sinceOutage === undefined) {
        if (!apiOnly && !ended.aborted)
          handOver = knowsState(node, signal).then(() => Promise.reject(error), asUnknown);
        await handOver;
        if (!ended.aborted) note(`${cause.message}: waiting for up to ${limitMs / 1000} s`);
      }
      sinceOutage = stopwatch();
      return false;
    }
  };
  if (await poll(attempt, limitMs, signal)) return;
  // A short timeout must not cut off the node tool's answer.
  await handOver;
  if (failure !== undefined && !mayPass(failure)) throw failure;
  const after = `after ${Math.round(limitMs / 1000)} s`;
  throw new TimedOut(
    failure
      ? `the node does not answer ${after}: ${failure.message}`
      : `${node.name} has not finished booting ${after}`,
    { node: node.name, hint: ['To wait longer, raise --timeout.', failure?.hint ?? []].flat().join('\n') },
  );
}

/** A proxy without a backend, such as a port of Docker, resets the TLS handshake. */
const mayPass = (error: CliError): boolean => isTemporary(error) || asRecord(error.cause).code === 'ECONNRESET';

/** Throws unless the node tool reaches the node or sees that it is down. */
async function knowsState(node: Node, signal: AbortSignal): Promise<true> {
  requireConnection(node.name, await node.tool('rabbitmq-diagnostics', ['ping'], { signal, deadline: 75_000 }));
  return true;
}
