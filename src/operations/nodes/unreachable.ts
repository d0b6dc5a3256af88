import { CliError, ConfigError, Locked, NotPermitted, UsageError } from '../../errors.js';

/**
 * Whether an error may mean that the cluster is down. A refused login does not: a node answered, and the lock's holder
 * is unknown.
 */
export const mayBeUnreachable = (error: unknown): error is CliError =>
  error instanceof CliError &&
  !(
    error instanceof NotPermitted ||
    error instanceof ConfigError ||
    error instanceof UsageError ||
    error instanceof Locked
  );

/** Returns a `catch` handler that yields `fallback` if the cluster is unreachable and rethrows other errors. */
export const ifUnreachable =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (!mayBeUnreachable(error)) throw error;
    return fallback;
  };
