import { setMaxListeners } from 'node:events';

/**
 * Calls `listener` when the signal is aborted; cancel with `removeEventListener`. Always use this to listen to a signal: see
 * `allowManyListeners`.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (signal !== undefined) allowManyListeners(signal).addEventListener('abort', listener, { once: true });
}

/**
 * Removes the signal's listener limit. One signal aborts hundreds of requests and commands, and Node warns at eleven
 * listeners.
 */
export function allowManyListeners(signal: AbortSignal): AbortSignal {
  setMaxListeners(0, signal);
  return signal;
}
