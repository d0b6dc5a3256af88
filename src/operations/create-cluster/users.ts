import { LoginRefused } from '../../api/errors.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import { listUserPermissions, putPermission } from '../../api/permissions.js';
import { isFound } from '../../api/refusals.js';
import { existingPasswordFields, getUser, putUser, tagsOf } from '../../api/users.js';
import type { QueryableMember } from '../../cluster/runs/member.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { readSecretFile } from '../../config/secrets.js';
import { CheckFailed, NotFound, UsageError } from '../../errors.js';
import type { Engine } from '../engine/engine.js';
import { runCtl, runCtlOrThrow, toolError, userExists } from '../steps/node-tool.js';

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
    const user = await getUser(api, name);
    const tags = tagsOf(user);
    if (!tags.includes('administrator')) {
      await putUser(api, name, { ...existingPasswordFields(user), tags: [...tags, 'administrator'].join(',') });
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
export function newPasswords({ plan, readSecret }: Engine): NewPasswords {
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
