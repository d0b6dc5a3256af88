import { CliError, ConfigError, Locked, NotPermitted, UsageError } from '../../errors.js';

/**
 * Whether an error may mean that the cluster is down. A refused login does not: a node answered, and the lock's holder
 * is unknown.
 */
export const isSilence = (error: unknown): error is CliError =>
  error instanceof CliError &&
  !(
    error instanceof NotPermitted ||
    error instanceof ConfigError ||
    error instanceof UsageError ||
    error instanceof Locked
  );

/** Returns a `catch` handler that yields `answer` if the cluster is unreachable and rethrows other errors. */
export const inSilence =
  <T>(answer: T) =>
  (error: unknown): T => {
    if (!isSilence(error)) throw error;
    return answer;
  };
