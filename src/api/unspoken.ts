import { DataError } from '../errors.js';
import { ApiUnavailable } from './errors.js';

/**
 * Recovers a refusal that 4.0.5 cannot encode: with a non-ASCII name it answers HTTP 500 instead. `explain` returns the
 * actual reason, or undefined.
 */
export async function explainUnencodableError<T>(
  request: Promise<T>,
  names: readonly string[],
  explain: () => Promise<string | undefined>,
): Promise<T> {
  try {
    return await request;
  } catch (cause) {
    const crashed = cause instanceof ApiUnavailable && cause.why === 'server' && /HTTP 500/.test(cause.message);
    if (!crashed || names.every((name) => /^[\x00-\x7f]*$/.test(name))) throw cause;
    const reason = await explain();
    if (reason === undefined) throw cause;
    throw new DataError(reason, {
      hint: 'The server cannot report its reason if a name has non-ASCII characters.',
      cause,
    });
  }
}
