import { CheckFailed, CliError, DataError, NoSuchUser, TimedOut, UsageError } from '../errors.js';

/** True if the banner should precede this error. rabbitmqctl prints it before running, even if the broker then refuses. */
export function isErrorAfterBanner(error: unknown): boolean {
  if (error instanceof UsageError) return false;
  return (
    error instanceof DataError ||
    error instanceof NoSuchUser ||
    error instanceof TimedOut ||
    error instanceof CheckFailed ||
    (error instanceof CliError && [67, 70].includes(error.exitCode))
  );
}
