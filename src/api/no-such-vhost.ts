import { DataError, type NotFound } from '../errors.js';

/** rabbitmqctl's error for a missing virtual host. Pass `exitCode` for commands that do not exit with 65. */
export const noSuchVhost =
  (vhost: string, exitCode = 65) =>
  (cause?: NotFound): DataError =>
    new DataError(`Virtual host '${vhost}' does not exist`, { exitCode, ...(cause === undefined ? {} : { cause }) });
