import { Interrupted } from '../errors.js';

/** A resource that is opened once, on first use. */
export interface LazyResource<T> {
  /** Throws Interrupted after `close`, and propagates errors from opening. */
  get(): Promise<T>;
  close(): Promise<void>;
}

/**
 * Opens a resource lazily, but never after `close`. A task still running after a failure could otherwise open it too
 * late to be closed, and the process would never exit.
 */
export function lazyResource<T extends { close(): Promise<void> }>(
  name: string,
  open: () => Promise<T>,
): LazyResource<T> {
  let opening: Promise<T> | undefined;
  let closed = false;
  return {
    async get() {
      if (closed) throw new Interrupted(`${name} was closed`);
      opening ??= open();
      return opening;
    },
    async close() {
      closed = true;
      // A failed open leaves nothing to close, and its caller has reported the error.
      await opening?.then(
        (opened) => opened.close(),
        () => undefined,
      );
    },
  };
}
