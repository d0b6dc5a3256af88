import { UnreadableRecord } from '../../cluster/stored-runs/stored-version.ts';
import {
  CheckFailed,
  CliError,
  ConfigError,
  Locked,
  NotPermitted,
  TimedOut,
  Unavailable,
  UsageError,
} from '../../errors.ts';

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
    error instanceof UnreadableRecord ||
    error instanceof Locked
  );

/** Returns a `catch` handler that yields `fallback` if the cluster is unreachable and rethrows other errors. */
export const ifUnreachable =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (!mayBeUnreachable(error)) throw error;
    return fallback;
  };

export const isUnreachable = (error: unknown): error is Unavailable | TimedOut =>
  error instanceof Unavailable || error instanceof TimedOut;

/** True if the machine is unreachable, refuses the login or sudo, has another host key, or fails a command. */
export const isMachineFailure = (error: unknown): error is CliError =>
  isUnreachable(error) || [NotPermitted, ConfigError, CheckFailed].some((kind) => error instanceof kind);
