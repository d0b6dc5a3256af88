import { setMaxListeners } from 'node:events';

/**
 * Calls `act` when the signal is aborted; cancel with `removeEventListener`. Always use this to listen to a signal: see
 * `forMany`.
 */
export function onAbort(signal: AbortSignal | undefined, act: () => void): void {
  if (signal !== undefined) forMany(signal).addEventListener('abort', act, { once: true });
}

/**
 * Removes the signal's listener limit. One signal aborts hundreds of requests and commands, and Node warns at eleven
 * listeners.
 */
export function forMany(signal: AbortSignal): AbortSignal {
  setMaxListeners(0, signal);
  return signal;
}
