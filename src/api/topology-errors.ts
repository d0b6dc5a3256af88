import { commandToType } from '../advice.js';
import { DataError } from '../errors.js';
import { AccessRefused, ApiUnavailable } from './errors.js';

/** A permission that a request needs on a queue or exchange. */
export interface RequiredPermission {
  readonly right: 'configure' | 'write' | 'read';
  readonly kind: 'queue' | 'exchange';
  readonly name: string;
}

/** Adds the required permissions to an AccessRefused error, because the server does not name them. */
export async function withPermissionHint<T>(
  request: Promise<T>,
  vhost: string,
  rights: readonly RequiredPermission[],
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof AccessRefused)) throw error;
    const { username, message } = error;
    throw new AccessRefused(message, { username, hint: permissionHint(username, vhost, rights), cause: error });
  }
}

function permissionHint(username: string | undefined, vhost: string, rights: readonly RequiredPermission[]): string {
  const reserved = rights.find(({ right, name }) => right === 'configure' && isReservedName(name));
  if (reserved !== undefined)
    return `${reserved.kind} "${reserved.name}" is reserved for the server and cannot be changed`;
  if (username === undefined) {
    const scopes = rights.map(({ right, name }) => `rabbitmq.${right}:${vhost}/${name === '' ? 'amq.default' : name}`);
    return `the token needs a scope such as ${scopes.join(' and ')}`;
  }
  const needed = rights.map(
    ({ right, kind: of, name }) => `${right} for ${of} ${name === '' ? 'amq.default' : `"${name}"`}`,
  );
  return [
    `user "${username}" needs the permission ${needed.join(' and ')} in virtual host "${vhost}"`,
    `to list permissions: ${commandToType('list_user_permissions', [username])}`,
    `to set them: ${commandToType('set_permissions', [username, 'CONFIGURE', 'WRITE', 'READ'], { vhost })}`,
  ].join('\n');
}

const isReservedName = (name: string): boolean => name === '' || name.startsWith('amq.');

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

/**
 * Throws DataError for a name with line breaks. The server strips them before deleting (rabbit_channel.erl
 * `strip_cr_lf`) and would delete a different object.
 */
export function checkDeletableName(kind: string, name: string): void {
  if (!hasLineBreak(name)) return;
  const stripped = JSON.stringify(name.replace(/[\r\n]/g, ''));
  throw new DataError(
    `HTTP cannot delete the ${kind} ${JSON.stringify(name)}: the server would read the name as ${stripped}`,
  );
}

export const hasLineBreak = (name: string): boolean => /[\r\n]/.test(name);
