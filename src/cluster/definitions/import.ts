import { importDefinitions } from '../../api/definitions.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { isFound } from '../../api/not-found.js';
import { deletePermission } from '../../api/permissions.js';
import { listVhosts } from '../../api/vhosts.js';
import { whoAmI } from '../../api/who-am-i.js';
import { CliError } from '../../errors.js';
import { visible } from '../../format/visible.js';
import { utf8Chunks } from '../../text-input.js';
import type { DefinedObjects } from './defined-objects.js';
import type { DefinitionsSource } from './source.js';

export interface ImportOptions extends Pick<RequestOptions, 'signal' | 'deadline'> {
  readonly source: DefinitionsSource;
  /** Undefined if the source is not valid JSON; the server may still accept it. */
  readonly objects: DefinedObjects | undefined;
  /** The virtual host that gets the export of one virtual host. */
  readonly vhost?: string | undefined;
  readonly warn: (line: string) => void;
}

/**
 * Imports definitions and revokes implicit permissions. Over HTTP, unlike with the node tool, the importing user gets
 * full permissions on each new virtual host (rabbit_vhost.erl `maybe_grant_full_permissions`). Calls `warn` if revoking
 * fails. Throws like `importDefinitions`.
 */
export async function importWithoutGrants(
  api: ManagementApi,
  { source, objects, vhost, warn, ...options }: ImportOptions,
): Promise<void> {
  const chunks = () => utf8Chunks(source.chunks(), source);
  // An import into one virtual host creates none.
  if (vhost !== undefined) return importDefinitions(api, chunks, options, vhost);
  // Fetch these first: the import may change rabbitctl's own password.
  const [before, user] = await Promise.all([vhostNames(api), whoAmI(api)]);
  const imported = importDefinitions(api, chunks, options);
  // Revoke after a failure too: a rejected object stops the import halfway, and virtual hosts are created first.
  const failed = await imported.then(
    () => false,
    () => true,
  );
  try {
    await revokeImplicitGrants(api, { before, user, objects, warn });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    if (!failed) warn(`${user} may have full permissions in virtual hosts created by this import: ${error.message}`);
  }
  return imported;
}

interface RevokeOptions {
  readonly before: ReadonlySet<string>;
  readonly user: string;
  readonly objects: DefinedObjects | undefined;
  readonly warn: (line: string) => void;
}

async function revokeImplicitGrants(api: ManagementApi, { before, user, objects, warn }: RevokeOptions): Promise<void> {
  if (objects === undefined) {
    const created = [...(await vhostNames(api))].filter((name) => !before.has(name));
    if (created.length === 0) return;
    const list = visible(created.slice(0, 20).join(', ')) + (created.length > 20 ? ', …' : '');
    warn(
      `${user} has full permissions in the new virtual hosts, unless the file sets others: ${list}. Use clear_permissions to revoke them.`,
    );
    return;
  }
  for (const { name } of objects.ofKind('vhosts')) {
    const isGranted = objects.has('permissions', { vhost: name, user });
    if (!before.has(name) && !isGranted) await isFound(deletePermission(api, name, user));
  }
}

const vhostNames = async (api: ManagementApi): Promise<ReadonlySet<string>> =>
  new Set((await listVhosts(api, ['name'])).map(({ name = '' }) => name));
