import { DataError } from '../errors.js';

/** Extracts the server's reason from its Erlang term. Throws DataError with the node tool's exit code. */
export async function explainSuperStreamRefusal<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    const reason = decodeReason(error.message);
    const [, detail] = /^\{\w+,\s*\{?"(.*)"\}?\}$/s.exec(reason) ?? [];
    throw new DataError(detail ?? reason, { exitCode: 70, sameInJson: true, cause: error });
  }
}

/** The server sends the text as nested Erlang lists, with numbers for single characters (seen on 4.3.6). */
function decodeReason(message: string): string {
  if (!message.startsWith('[')) return message;
  try {
    return flattenCharlist(JSON.parse(message));
  } catch (error) {
    if (error instanceof SyntaxError) return message;
    throw error;
  }
}

function flattenCharlist(piece: unknown): string {
  if (Array.isArray(piece)) return piece.map(flattenCharlist).join('');
  return typeof piece === 'number' ? String.fromCodePoint(piece) : String(piece);
}
