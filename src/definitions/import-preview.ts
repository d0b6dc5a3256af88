import { listDeprecatedFeatures, listFeatureFlags } from '../api/feature-flags.ts';
import type { ManagementApi, RequestOptions } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import { getOverview } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import { exchangeItems } from '../api/topology.ts';
import { listUsers } from '../api/users.ts';
import { asUnknown } from '../errors.ts';
import type { Broker } from '../versions/refusals/refusals.ts';
import { type DefinedObject, DefinedObjects } from './defined-objects.ts';
import {
  type Difference,
  differingFields,
  type FieldDifference,
  fieldsText,
  isPassword,
  objectText,
} from './differences.ts';
import { kindSpecs, permissionKinds } from './document.ts';
import { isBuiltInExchange, referencesOf } from './import-obstacles.ts';
import { LazyList } from './lazy-list.ts';
import { belongsToLink } from './link-exchanges.ts';
import { readVhostExports, readVhostWithPermissions } from './partial-export.ts';
import { fetchDefinitions, type ReadDefinitionsOptions } from './read-definitions.ts';

/** The predicted effect of an import. */
export interface ImportPreview {
  readonly added: LazyList<DefinedObject>;
  /** Changes from the cluster's values to the file's. */
  readonly changed: LazyList<Difference>;
  /** Existing queues and exchanges that differ from the file. The server silently leaves them unchanged. */
  readonly kept: LazyList<Difference>;
  readonly same: number;
  /** Number of objects that are only in the cluster; the import does not affect them. */
  readonly left: number;
  readonly stays: LazyList<DefinedObject>;
}

/** Predicts the effect of importing `file` into a cluster with the definitions `current`, without the excluded objects. */
export function previewImport(
  current: DefinedObjects,
  file: DefinedObjects,
  excludes = (_index: number) => false,
): ImportPreview {
  const [added, changed, kept, stays]: [number[], number[], number[], number[]] = [[], [], [], []];
  let same = 0;
  const differenceAt = (index: number): Difference => {
    const object = file.at(index);
    return { object, change: 'changed', fields: importedFields(current.at(file.indexIn(current, index)), object) };
  };
  for (const index of file.indexes()) {
    if (excludes(index)) continue;
    const difference = file.indexIn(current, index) === -1 ? undefined : differenceAt(index);
    if (difference === undefined) added.push(index);
    else if (difference.fields.length === 0) same++;
    else (kindSpecs[difference.object.kind].kept ? kept : changed).push(index);
  }
  for (const index of current.indexes()) if (current.indexIn(file, index) === -1) stays.push(index);
  return {
    added: file.list(added),
    changed: new LazyList(changed, differenceAt),
    kept: new LazyList(kept, differenceAt),
    same,
    left: stays.length,
    stays: current.list(stays),
  };
}

/** Describes the objects that are missing or differ from the file after an import, except those that links replace. */
export function findImportMismatches(current: DefinedObjects, file: DefinedObjects): LazyList<string> {
  const differs = (index: number) =>
    mismatchAt(current, file, index) !== '' && !belongsToLink(file.at(index).kind, file.at(index).record);
  return new LazyList([...file.indexes()].filter(differs), (index) => mismatchAt(current, file, index));
}

/** Describes how the cluster differs from one object of an imported file. Empty if it does not. */
export function mismatchAt(current: DefinedObjects, file: DefinedObjects, index: number): string {
  const [object, match] = [file.at(index), file.indexIn(current, index)];
  // The tool of 4.2.4 and later exports this built-in exchange, which HTTP omits before 4.2.9.
  if (match === -1 && object.kind === 'exchanges' && object.record.name === 'amq.rabbitmq.log') return '';
  if (match === -1) return `${objectText(object)} is missing after the import`;
  const fields = importedFields(current.at(match), object).filter(
    ({ field }) => !isPassword(field) || hasHashedPassword(object),
  );
  if (fields.length === 0) return '';
  const why = kindSpecs[object.kind].kept ? 'already existed and was not changed' : 'differs from the file';
  return `${objectText(object)} ${why} (cluster → file): ${fieldsText(fields)}`;
}

/**
 * Returns the differences that matter to an import. Fields omitted from the file stay unchanged; for policies, queues
 * and exchanges they mean the default, except for a queue's type. A user without a password or hash loses the password.
 */
function importedFields(existing: DefinedObject, object: DefinedObject): readonly FieldDifference[] {
  const onlyWritten = object.kind === 'users' || object.kind === 'vhosts';
  return differingFields(existing, object).filter(
    ({ field }) =>
      !(onlyWritten || (object.kind === 'queues' && field === 'type')) ||
      object.written.has(field) ||
      (isPassword(field) && !object.written.has('password_hash')),
  );
}

const hasHashedPassword = ({ fields }: DefinedObject): boolean => fields.password === undefined;

// Reads the state of a cluster that decides the outcome of an import.

/**
 * Fetches the cluster's definitions, or at least those of the virtual hosts in `scope`. An export may omit internal
 * exchanges, such as those of federation links, so this looks them up in the virtual hosts where the file may need one.
 * Propagates export errors.
 */
export async function fetchImportTarget(
  api: ManagementApi,
  file: DefinedObjects,
  { scope, ...options }: Pick<RequestOptions, 'signal'> & { readonly scope?: readonly string[] | undefined } = {},
  readOptions: ReadDefinitionsOptions = {},
): Promise<DefinedObjects> {
  const part = new DefinedObjects();
  // Only a file for one virtual host has both a scope and permissions.
  const team = file.indexes(permissionKinds).next().done ? undefined : scope?.[0];
  const isEnough =
    team === undefined
      ? scope && (await readVhostExports(api, scope, part, options))
      : await readVhostWithPermissions(api, team, part, options);
  if (isEnough && team !== undefined) for (const { name } of await listUsers(api)) part.add('users', { name });
  const current = isEnough ? part : await fetchDefinitions(api, 'the export', options, readOptions);
  const vhosts = new Set<string | undefined>();
  for (const { vhost, record } of file.ofKind('exchanges')) {
    if (record.internal === true && !current.has('exchanges', record)) vhosts.add(vhost);
  }
  for (const binding of file.ofKind('bindings')) {
    for (const [kind, identity] of referencesOf(binding)) {
      if (kind === 'exchanges' && !file.has(kind, identity) && !current.has(kind, identity)) vhosts.add(binding.vhost);
    }
  }
  for (const { vhost, record } of file.ofKind('topic_permissions')) {
    const identity = { vhost, name: record.exchange };
    if (!isBuiltInExchange(identity.name) && !file.has('exchanges', identity) && !current.has('exchanges', identity))
      vhosts.add(vhost);
  }
  const columns = ['name', 'type', 'durable', 'auto_delete', 'internal', 'arguments'];
  for (const vhost of vhosts) {
    if (vhost === undefined || !current.has('vhosts', { name: vhost })) continue;
    for await (const batch of exchangeItems(api, vhost, columns)) {
      for (const exchange of batch) {
        if (exchange.internal && !isBuiltInExchange(exchange.name)) current.add('exchanges', { ...exchange, vhost });
      }
    }
  }
  return current;
}

/** Fetches the facts for the table of refusals. A fact stays unknown if the server does not show it to this user. */
export async function fetchBroker(api: ManagementApi, version: string): Promise<Broker> {
  const [overview, nodes, features, flags] = await Promise.all([
    getOverview(api, ['exchange_types']).catch(asUnknown),
    listNodes(api, ['name', 'enabled_plugins']).catch(asUnknown),
    listDeprecatedFeatures(api).catch(asUnknown),
    listFeatureFlags(api).catch(asUnknown),
  ]);
  const types = asRecord(overview).exchange_types;
  const plugins = nodes?.flatMap((node) => node.enabled_plugins ?? []);
  // The overview hides the type that federation uses for its own exchanges.
  const hidden = plugins?.some((name) => name.includes('federation')) === false ? [] : ['x-federation-upstream'];
  return {
    version,
    plugins: plugins?.length ? plugins : undefined,
    exchangeTypes: Array.isArray(types) ? [...types.map((type) => String(asRecord(type).name)), ...hidden] : undefined,
    disabledFlags: flags?.filter(({ state }) => state !== 'enabled').map(({ name = '' }) => name),
    permitted: new Map(
      features?.flatMap(({ name = '', state }) => (state ? [[name, state === 'permitted'] as const] : [])),
    ),
  };
}
