import { type Items, prefetchFirstBatch } from '../async/items.ts';
import { DataError, NoSuchUser, NotFound } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { AccessRefused, ApiRefused, ApiUnavailable, ownPermissionsHint } from './errors.ts';
import type { ManagementApi } from './management-api.ts';
import { whoAmI } from './users.ts';

/** Returns false if the request throws NotFound. Rethrows other errors. */
export async function isFound(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/** Replaces NotFound with rabbitmqctl's error, which `explain` builds. */
export async function mapNotFound<T>(request: Promise<T>, explain: (cause: NotFound) => Error): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw error instanceof NotFound ? explain(error) : error;
  }
}

/**
 * Returns an empty list if the virtual host does not exist. RabbitMQ also answers 404 for a wrong path prefix or port,
 * so this verifies that the API is there and throws ApiUnavailable if not.
 */
export async function emptyIfNotFound<T>(api: ManagementApi, request: Promise<readonly T[]>): Promise<readonly T[]> {
  if (await isFound(request)) return request;
  await whoAmI(api);
  return [];
}

/**
 * Yields nothing if the virtual host does not exist. RabbitMQ also answers 404 for a wrong path prefix or port, so this
 * verifies that the API is there and throws ApiUnavailable if not.
 */
export async function prefetchOrEmpty<Item>(api: ManagementApi, items: Items<Item>): Promise<Items<Item>> {
  const prefetched = prefetchFirstBatch(items);
  if (await isFound(prefetched)) return prefetched;
  await whoAmI(api);
  return (async function* () {})();
}

/** A version without the route answers 404, or 405 to writes, because it treats the path as a static file (seen on 3.8.9). */
export const isMissingRoute = (error: unknown): error is NotFound | ApiRefused =>
  error instanceof NotFound || (error instanceof ApiRefused && error.status === 405);

/** Throws the error from `explain` if this version lacks the route. */
export async function mapMissingRoute<T>(request: Promise<T>, explain: (cause: Error) => Error): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw isMissingRoute(error) ? explain(error) : error;
  }
}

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
    const { username, isAdministrator, message } = error;
    throw new AccessRefused(message, {
      username,
      isAdministrator,
      hint: permissionHint(error, vhost, rights),
      cause: error,
    });
  }
}

function permissionHint(
  { username, isAdministrator }: AccessRefused,
  vhost: string,
  rights: readonly RequiredPermission[],
): string {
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
  const need = `user "${username}" needs the permission ${needed.join(' and ')} in virtual host "${vhost}"`;
  if (isAdministrator) return `${need}\n${ownPermissionsHint(username, vhost)}`;
  return [
    need,
    `to list permissions: ${commandToType('list_user_permissions', [username], { username: 'ADMINISTRATOR' })}`,
    `to set them: ${commandToType('set_permissions', [username, 'CONFIGURE', 'WRITE', 'READ'], { vhost, username: 'ADMINISTRATOR' })}`,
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
    const crashed = cause instanceof ApiUnavailable && cause.status === 500;
    if (!crashed || names.every((name) => /^[\x00-\x7f]*$/.test(name))) throw cause;
    const reason = await explain();
    if (reason === undefined) throw cause;
    throw new DataError(reason, { hint: unencodableHint, cause });
  }
}

export const unencodableHint = 'The server cannot report its reason if a name has non-ASCII characters.';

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

export async function unlessNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    throw error;
  }
}
