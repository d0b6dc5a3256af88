import { importDefinitions, rewriteList } from '../../api/definitions.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { isFound } from '../../api/not-found.js';
import { getOverview, identityColumns } from '../../api/overview.js';
import { deletePermission } from '../../api/permissions.js';
import { type PolicyDefinition, putPolicy } from '../../api/policies.js';
import { listVhosts } from '../../api/vhosts.js';
import { whoAmI } from '../../api/who-am-i.js';
import { CliError, NotPermitted } from '../../errors.js';
import { visible } from '../../format/visible.js';
import { utf8Chunks } from '../../text-input.js';
import { hasFeature } from '../capabilities.js';
import type { DefinedObjects } from './defined-objects.js';
import { isOperatorPolicy, operatorPolicyOf } from './document.js';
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
  const send = () => sendDefinitions(api, { source, objects, vhost, ...options });
  // An import into one virtual host creates none.
  if (vhost !== undefined) return send();
  // Fetch these first: the import may change rabbitctl's own password.
  const [before, user] = await Promise.all([vhostNames(api), whoAmI(api)]);
  const imported = send();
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

/** Where an import would store operator policies in a broken form, sets them one by one after the other objects. */
async function sendDefinitions(
  api: ManagementApi,
  { source, objects, vhost, ...options }: Omit<ImportOptions, 'warn'>,
): Promise<void> {
  const chunks = () => utf8Chunks(source.chunks(), source);
  const policies = [...(objects?.ofKind('parameters') ?? [])].map(({ record }) => record).filter(isOperatorPolicy);
  const version = policies.length === 0 ? undefined : (await getOverview(api, identityColumns)).rabbitmq_version;
  if (version === undefined || hasFeature(version, 'import_of_operator_policies'))
    return importDefinitions(api, chunks, options, vhost);
  const others = () => rewriteList(chunks(), 'parameters', (all) => all.filter((one) => !isOperatorPolicy(one)));
  await importDefinitions(api, others, options, vhost);
  for (const { vhost: own = '', name = '', ...policy } of policies.map(operatorPolicyOf)) {
    await putPolicy(api, vhost ?? own, name, policy as PolicyDefinition, 'operator-policies').catch(
      (cause: unknown) => {
        if (!(cause instanceof NotPermitted)) throw cause;
        const hint = 'The import may have changed your login. Import the file again with a login from the file.';
        throw new NotPermitted(`the definitions were imported, but operator policy ${name} was not: ${cause.message}`, {
          hint,
          cause,
        });
      },
    );
  }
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
