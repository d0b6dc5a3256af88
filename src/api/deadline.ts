import { CliError, Interrupted, TimedOut } from '../errors.js';
import { onAbort } from '../on-abort.js';
import { NoConnectionInTime } from './errors.js';

/** A time limit that ends at its deadline or when the caller aborts. */
export interface RequestDeadline {
  /** The abort reason is a CliError. */
  readonly signal: AbortSignal;
  /** Aborts before the deadline. */
  abort(reason: CliError): void;
  /** Stops the timer. Must always be called. */
  end(): void;
}

/** Starts the timer. `deadline` is in ms; `label` names the request in the TimedOut message. */
export function startDeadline(
  deadline: number | undefined,
  outer: AbortSignal | undefined,
  label: string,
): RequestDeadline {
  const controller = new AbortController();
  const { signal } = controller;
  const timer =
    deadline === undefined
      ? undefined
      : setTimeout(() => controller.abort(new TimedOut(`no answer to ${label} within ${deadline / 1000} s`)), deadline);
  // An abandoned response (for example on a full disk) must not keep the process alive until the deadline.
  timer?.unref();
  const forwardAbort = () => controller.abort(toCliError(outer?.reason, label));
  onAbort(outer, forwardAbort);
  if (outer?.aborted) forwardAbort();
  return {
    signal,
    abort: (reason) => controller.abort(reason),
    end() {
      clearTimeout(timer);
      outer?.removeEventListener('abort', forwardAbort);
    },
  };
}

/**
 * Converts TimedOut to NoConnectionInTime, for a request that never connected: the network may be at fault rather than
 * the broker.
 */
export function toConnectTimeout(reason: Error): Error {
  if (!(reason instanceof TimedOut)) return reason;
  const hint = 'the machine is down, or a firewall drops the packets';
  return new NoConnectionInTime(reason.message.replace(/^no answer/, 'no connection, so no answer'), { hint });
}

function toCliError(reason: unknown, label: string): CliError {
  if (reason instanceof CliError) return reason;
  const timedOut = reason instanceof Error && reason.name === 'TimeoutError';
  return timedOut
    ? new TimedOut(`no answer to ${label} in time`, { cause: reason })
    : new Interrupted(`aborted: ${label}`, { cause: reason });
}
