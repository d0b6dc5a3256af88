import { DataError } from '../errors.js';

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
