import { type Fields, importDefinitions, type ObjectKind, rewriteList } from '../api/definitions.ts';
import { printJson } from '../api/json.ts';
import type { ManagementApi, RequestOptions } from '../api/management-api.ts';
import { getEffectiveConfiguration } from '../api/nodes.ts';
import { getOverview, identityColumns } from '../api/overview.ts';
import { deletePermission } from '../api/permissions.ts';
import { type PolicyDefinition, putPolicy } from '../api/policies.ts';
import { isFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { whoAmI } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { asUnknown, CliError, DataError, NotPermitted } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { utf8Chunks } from '../text/text-input.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { DefinedObjects } from './defined-objects.ts';
import { isOperatorPolicy, operatorPolicyOf, permissionKinds } from './document.ts';
import { readNamedOrAll } from './named-objects.ts';
import { type DefinitionsSource, textSource } from './read-definitions.ts';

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
  if (vhost !== undefined) {
    // The server's import into one virtual host neither creates it nor sets permissions.
    const sendKinds = async (kinds: readonly ObjectKind[]) => {
      const lists = kinds.map(
        (kind) => [kind, [...(objects?.ofKind(kind) ?? [])].map(({ record }) => record)] as const,
      );
      const part = new DefinedObjects();
      for (const [kind, records] of lists) for (const record of records) part.add(kind, record);
      const text = textSource(source.name, printJson(Object.fromEntries(lists)));
      if (part.size > 0) await importWithoutGrants(api, { source: text, objects: part, warn, ...options });
    };
    await sendKinds(['vhosts']);
    await send();
    return sendKinds(permissionKinds);
  }
  // Only the list `vhosts` creates any.
  if (objects?.ofKind('vhosts').length === 0) return send();
  // Fetch these first: the import may change rabbitctl's own password.
  const [before, user] = await Promise.all([existingVhosts(api, objects), whoAmI(api)]);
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
  const text = () => utf8Chunks(source.chunks(), source);
  const needsRepair = [...(objects?.ofKind('vhosts') ?? [])].some(({ record }) => hasUndefinedType(record));
  const chunks = needsRepair ? () => rewriteList(text(), 'vhosts', (all) => all.map(withoutUndefinedType)) : text;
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

const hasUndefinedType = (vhost: Fields): boolean => asRecord(vhost.metadata).default_queue_type === 'undefined';

/**
 * 3.11.17 to 3.13 export the word "undefined" for a virtual host that was updated without a default queue type. An
 * import takes it for the name of a type, and on 3.13.7 stops halfway if the virtual host exists.
 */
export function withoutUndefinedType(vhost: Fields): Fields {
  if (!hasUndefinedType(vhost)) return vhost;
  const { default_queue_type: _, ...metadata } = asRecord(vhost.metadata);
  return { ...vhost, metadata };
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

/** Those of the file's virtual hosts that exist, and perhaps others. */
async function existingVhosts(api: ManagementApi, objects: DefinedObjects | undefined): Promise<ReadonlySet<string>> {
  if (objects === undefined) return vhostNames(api);
  const named = [...objects.ofKind('vhosts')].map(({ record }) => record);
  const found = await readNamedOrAll(api, 'vhosts', named, () => listVhosts(api, ['name']));
  return new Set(found.map(({ name }) => String(name)));
}

const vhostNames = async (api: ManagementApi): Promise<ReadonlySet<string>> =>
  new Set((await listVhosts(api, ['name'])).map(({ name = '' }) => name));

/** Throws the DataError of the import if the server would refuse a body of this size, and warns if it might. */
export async function checkBodyLimit(
  cluster: Cluster,
  source: DefinitionsSource,
  version: string,
  warn: (line: string) => void,
): Promise<void> {
  let bytes = 0;
  for await (const chunk of utf8Chunks(source.chunks(), source)) bytes += chunk.length;
  const countsBits = hasFeature(version, 'import_limit_in_bits');
  if (countsBits && bytes <= bytesPerRead) return;
  const isLarge = bytes > bytesPerRead;
  // The version does not tell: Debian has added the limit to 3.8.9 and 3.10.8, which show no settings over HTTP.
  const environment =
    (await getEffectiveConfiguration(cluster.api).catch(asUnknown)) ??
    (isLarge ? await environmentViaTool(cluster).catch(asUnknown) : '');
  if (environment === undefined)
    return warn(
      `Warning: the definitions have ${bytes} bytes, and the server's size limit could not be read. The import may fail.`,
    );
  const setting = /\{max_http_body_size,\s*(\d+)\}/.exec(environment)?.[1];
  if (setting === undefined) return;
  const limit = countsBits ? (Math.floor(Number(setting) / 8 / bytesPerRead) + 1) * bytesPerRead : Number(setting);
  if (bytes > limit) throw tooLargeError(`The definitions have ${bytes} bytes, and the server accepts ${limit}.`);
}

/** The default of cowboy_req:read_body. */
const bytesPerRead = 8_000_000;

async function environmentViaTool(cluster: Cluster): Promise<string | undefined> {
  const node = await cluster.answering();
  const { stdout, code } = await node.tool('rabbitmqctl', ['environment', '--formatter', 'erlang'], {
    quiet: true,
    deadline: 60_000,
  });
  return code === 0 ? stdout : undefined;
}

export const tooLargeError = (sizes?: string, cause?: Error): DataError =>
  new DataError('the definitions are too large for the server', {
    exitCode: 69,
    hint: [
      ...(sizes === undefined ? [] : [sizes]),
      'The limit is management.http.max_body_size in rabbitmq.conf of the node, in bytes; before 4.0.4, in bits.',
      `The node tool has no limit. Copy the file to a node. Then: ${importOnNodeCommand()}`,
    ].join('\n'),
    cause,
  });

export const importOnNodeCommand = (): string =>
  commandToType('on-node', ['rabbitmqctl', 'import_definitions', 'FILE'], { node: 'NODE' });
