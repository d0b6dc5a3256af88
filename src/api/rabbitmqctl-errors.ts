import { DataError, NoSuchUser, type NotFound } from '../errors.js';

/** rabbitmqctl's error for a missing user. Pass `exitCode` for commands that do not exit with 67. */
export const noSuchUser =
  (name: string, exitCode = 67) =>
  (cause?: Error | NotFound): NoSuchUser =>
    new NoSuchUser(`User "${name}" does not exist`, { exitCode, ...(cause === undefined ? {} : { cause }) });

/** rabbitmqctl's error for a missing virtual host. Pass `exitCode` for commands that do not exit with 65. */
export const noSuchVhost =
  (vhost: string, exitCode = 65) =>
  (cause?: NotFound): DataError =>
    new DataError(`Virtual host '${vhost}' does not exist`, { exitCode, ...(cause === undefined ? {} : { cause }) });

/**
 * Maps a server refusal (HTTP 400) to exit code 69, like rabbitmqctl; other bad data is 65. An error with a cause is
 * already translated.
 */
export async function withRefusalExitCode<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof DataError) || error.cause !== undefined) throw error;
    throw new DataError(error.message, { exitCode: 69, cause: error });
  }
}

/** rabbitmqctl's error for a missing parameter or policy. */
export const noSuchParameter = (cause?: unknown): DataError =>
  new DataError('Parameter does not exist', { exitCode: 69, ...(cause === undefined ? {} : { cause }) });
