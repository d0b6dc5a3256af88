import { CliError, Interrupted } from '../errors.js';

/** Undefined if the API refuses or fails the lookup. For guards that also serve users without the tag monitoring. */
export async function orUnknown<T>(lookup: Promise<T>): Promise<T | undefined> {
  try {
    return await lookup;
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return undefined;
  }
}
