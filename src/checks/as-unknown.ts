import { CliError, Interrupted } from '../errors.js';

/** Turns a failed read into missing data, which the caller reports as not checked. */
export function asUnknown(error: unknown): undefined {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return undefined;
}
