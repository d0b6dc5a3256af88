import { LoginRefused } from '../../api/errors.ts';
import { given } from '../../api/given.ts';
import { JsonFloat, parseJson, printJson } from '../../api/json.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { listUserPermissions, putPermission } from '../../api/permissions.ts';
import { isFound } from '../../api/refusals.ts';
import { asRecord } from '../../api/shapes.ts';
import { existingPasswordFields, getUser, putUser, tagsOf, withPassword } from '../../api/users.ts';
import type { Node } from '../../cluster/cluster.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { readSecretFile } from '../../config/secrets.ts';
import { vhostKinds } from '../../definitions/document.ts';
import { belongsToLink } from '../../definitions/link-exchanges.ts';
import { fitsLogin } from '../../definitions/password-hash.ts';
import { placeDefinitions } from '../../definitions/placement.ts';
import { collectBytes, fileSource, parseDefinitions, requireDefinitions } from '../../definitions/read-definitions.ts';
import { CheckFailed, NotFound, UsageError } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { withoutLock } from '../../runs/steps/before-nodes.ts';
import { runCtl, runCtlOrThrow, toolError, userExists } from '../../runs/steps/node-tool.ts';
import { decodeText } from '../../text/text-input.ts';

const fullPermissions = { configure: '.*', write: '.*', read: '.*' } as const;

/** True if the user exists, has the administrator tag and has permissions in the default virtual host. Throws API errors. */
export async function isAdministrator(api: ManagementApi, name: string): Promise<boolean> {
  try {
    const [user, permissions] = await Promise.all([getUser(api, name), listUserPermissions(api, name)]);
    return tagsOf(user).includes('administrator') && permissions.some(({ vhost }) => vhost === '/');
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/**
 * Creates an administrator and verifies its login. An existing user gets the tag and keeps its password and
 * permissions. Calls `password` only if needed. Throws CheckFailed if the new user cannot log in.
 */
export async function ensureAdministrator(
  api: ManagementApi,
  name: string,
  password: () => Promise<string>,
): Promise<void> {
  if (await isFound(getUser(api, name))) {
    const user = given('user', await getUser(api, name));
    const tags = tagsOf(user);
    if (!tags.includes('administrator')) {
      const kept = existingPasswordFields(await withPassword(api, user));
      await putUser(api, name, { ...kept, tags: [...tags, 'administrator'].join(',') });
    }
    await grantDefaultVhost(api, name);
    return;
  }
  const secret = await password();
  await putUser(api, name, { password: secret, tags: 'administrator' });
  await grantDefaultVhost(api, name);
  try {
    await api.request('GET', path`whoami`, { login: { username: name, password: secret } });
  } catch (error) {
    if (!(error instanceof LoginRefused)) throw error;
    throw new CheckFailed(`user ${name} was created but cannot log in with its password`, { cause: error });
  }
}

async function grantDefaultVhost(api: ManagementApi, name: string): Promise<void> {
  const permissions = await listUserPermissions(api, name);
  if (!permissions.some(({ vhost }) => vhost === '/')) await putPermission(api, '/', name, fullPermissions);
}

type GuestAction = NonNullable<RunOptions['guest']>;

/**
 * True if guest still needs the requested change. Asks the node tool, because the HTTP user may be guest itself. Any
 * non-default password counts as changed. Throws the node tool's errors.
 */
export async function guestNeedsChange(member: QueryableMember, action: GuestAction): Promise<boolean> {
  if (action === 'keep') return false;
  if (action === 'delete') return userExists(member, 'guest');
  return (await userExists(member, 'guest')) && hasDefaultPassword(member);
}

/** Deletes guest or changes its password, passed on stdin, and verifies the result. Throws CheckFailed. */
export async function applyGuestAction(
  member: QueryableMember,
  action: GuestAction,
  password: () => Promise<string>,
): Promise<void> {
  if (!(await guestNeedsChange(member, action))) return;
  if (action === 'delete') await runCtlOrThrow(member, ['delete_user', 'guest']);
  else await runCtlOrThrow(member, ['change_password', 'guest'], await password());
  if (!(await guestNeedsChange(member, action))) return;
  throw new CheckFailed(
    `user guest is unchanged, although ${member.name} reported that it was ${action === 'delete' ? 'deleted' : 'changed'}`,
    {
      node: member.name,
    },
  );
}

/** Only the node tool's exit code for a refused login means false; other failures throw. */
async function hasDefaultPassword(member: QueryableMember): Promise<boolean> {
  const { code, stdout, stderr } = await runCtl(member, ['authenticate_user', 'guest'], 'guest');
  if (code === 0 || code === loginRefusedCode) return code === 0;
  throw toolError(member, 'authenticate_user', code, stderr.trim() || stdout.trim());
}

const loginRefusedCode = 65;

/** Requested once per run and never stored. */
export interface NewPasswords {
  readonly admin: () => Promise<string>;
  readonly guest: () => Promise<string>;
}

/**
 * Reads each password on first use from its file, a prompt or stdin. The functions throw ConfigError for an unreadable
 * or empty file.
 */
export function newPasswords({ plan, readSecret }: Engine<Plan>): NewPasswords {
  const { admin = '', adminPasswordFile, guestPasswordFile } = plan.options;
  const read = (file: string | undefined, option: string, prompt: string) =>
    file === undefined ? askPassword(prompt, readSecret) : readSecretFile(file, 'password', `flag ${option}`);
  return {
    admin: once(() => read(adminPasswordFile, '--admin-password-file', `Password for ${admin}: `)),
    guest: once(() => read(guestPasswordFile, '--guest-password-file', 'New password for guest: ')),
  };
}

async function askPassword(prompt: string, ask: Engine['readSecret']): Promise<string> {
  const password = await ask(prompt);
  // RabbitMQ accepts an empty password but then refuses logins with it.
  if (password === '') throw new UsageError('the password must not be empty');
  return password;
}

function once<T>(get: () => Promise<T>): () => Promise<T> {
  let cached: Promise<T> | undefined;
  return () => {
    cached ??= get();
    return cached;
  };
}

type Definitions = Readonly<Record<string, unknown>>;

/** Reads a local definitions file, optionally gzipped, and drops any run lock in it. Throws DataError, FileError. */
export async function readDefinitions(file: string): Promise<Definitions> {
  const source = await fileSource(file);
  const text = decodeText(await collectBytes(source), source);
  // A template may write {} for a cluster without definitions.
  if (/^\s*\{\s*\}\s*$/.test(text)) return {};
  const { vhost } = placeDefinitions(requireDefinitions(parseDefinitions(text, file)));
  const definitions = asRecord(parseJson(withoutLock(text), true));
  if (vhost === undefined) return definitions;
  // A new cluster does not have the virtual host of such an export yet.
  const lists = vhostKinds.map((kind) => [kind, rowsOf(definitions, kind).map((object) => ({ ...object, vhost }))]);
  return { vhosts: [{ name: vhost, metadata: definitions.metadata }], ...Object.fromEntries(lists) };
}

/** The fields that identify an object of each kind. */
const identityFields: Readonly<Record<string, readonly string[]>> = {
  vhosts: ['name'],
  users: ['name'],
  permissions: ['user', 'vhost'],
  topic_permissions: ['user', 'vhost', 'exchange'],
  parameters: ['component', 'name', 'vhost'],
  global_parameters: ['name'],
  policies: ['name', 'vhost'],
  exchanges: ['name', 'vhost'],
  queues: ['name', 'vhost'],
  bindings: ['source', 'vhost', 'destination', 'destination_type', 'routing_key', 'arguments'],
};

/** The fields to compare. The others vary only in how versions write them. */
const comparedFields: Readonly<Record<string, readonly string[]>> = {
  users: ['password_hash'],
  permissions: ['configure', 'write', 'read'],
  parameters: ['value'],
  policies: ['pattern', 'definition', 'priority', 'apply-to'],
  exchanges: ['type', 'durable', 'auto_delete', 'internal', 'arguments'],
  queues: ['durable', 'auto_delete', 'arguments'],
};

/** Parameters that belong to this cluster, regardless of an imported file. */
const clusterLocalParameters: ReadonlySet<unknown> = new Set(['cluster_name', 'internal_cluster_id', 'cluster_tags']);

/**
 * Returns a line for each object of `wanted` that is missing or different in `actual`. On import, the server skips an
 * existing queue even if it differs.
 */
export function findMissingDefinitions(wanted: Definitions, actual: Definitions): readonly string[] {
  return Object.entries(identityFields).flatMap(([section, key]) => {
    const identity = (object: Definitions) => printJson(key.map((name) => withSortedKeys(object[name])));
    const known = new Map(rowsOf(actual, section).map((object) => [identity(object), object]));
    return rowsOf(wanted, section).flatMap((object) => {
      if (section === 'global_parameters' && clusterLocalParameters.has(object.name)) return [];
      if (belongsToLink(section, object)) return [];
      const existing = known.get(identity(object));
      const nameParts = key.map((name) => object[name]).filter((word) => typeof word === 'string');
      if (existing === undefined) return [`${section}: ${nameParts.join(' ')}`];
      const differs = (comparedFields[section] ?? []).filter(
        (field) => object[field] !== undefined && !isSubset(object[field], existing[field]),
      );
      return differs.length === 0 ? [] : [`${section}: ${nameParts.join(' ')} (${differs.join(', ')})`];
    });
  });
}

/** Compares as a subset because the server adds fields, such as the queue type since 4.0. */
function isSubset(wanted: unknown, actual: unknown): boolean {
  if (isNumber(wanted) && isNumber(actual)) return Number(wanted) === Number(actual);
  if (Array.isArray(wanted)) {
    return (
      Array.isArray(actual) && wanted.length === actual.length && wanted.every((item, at) => isSubset(item, actual[at]))
    );
  }
  if (typeof wanted !== 'object' || wanted === null) return wanted === actual;
  const existing = asRecord(actual);
  return Object.entries(wanted).every(([key, value]) => isSubset(value, existing[key]));
}

const isNumber = (value: unknown): value is number | JsonFloat =>
  typeof value === 'number' || value instanceof JsonFloat;

/** Sorts keys so that their order does not affect comparison. */
const withSortedKeys = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JsonFloat)
    ? Object.fromEntries(Object.entries(value).toSorted())
    : value;

const rowsOf = (definitions: Definitions, section: string): readonly Definitions[] => {
  const rows = definitions[section];
  return Array.isArray(rows) ? rows.map(asRecord) : [];
};

/** True if importing the definitions would set this user's password anew, and the login would not outlast that. */
export async function changesPassword(
  wanted: Definitions,
  user: string,
  hash: string | undefined,
  login?: Node['login'],
): Promise<boolean> {
  const entry = rowsOf(wanted, 'users').find(({ name }) => name === user);
  if (entry === undefined || entry.password_hash === hash) return false;
  // Without the tag, the right password would not let the run finish.
  const isAdministrator = String(entry.tags)
    .split(',')
    .some((tag) => tag.trim() === 'administrator');
  return !(isAdministrator && (await fitsLogin(entry, login)));
}
