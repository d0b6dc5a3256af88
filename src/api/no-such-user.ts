import { NoSuchUser, type NotFound } from '../errors.js';

/** rabbitmqctl's error for a missing user. Pass `exitCode` for commands that do not exit with 67. */
export const noSuchUser =
  (name: string, exitCode = 67) =>
  (cause?: Error | NotFound): NoSuchUser =>
    new NoSuchUser(`User "${name}" does not exist`, { exitCode, ...(cause === undefined ? {} : { cause }) });
