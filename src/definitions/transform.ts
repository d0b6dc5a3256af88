import { unescape as percentDecode } from 'node:querystring';
import { text } from 'node:stream/consumers';
import { exportDefinitions, type Fields } from '../api/definitions.ts';
import { parseJson, printJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { asRecord } from '../api/shapes.ts';
import { visible } from '../format/visible.ts';
import { hideInUri } from '../text/hide-secrets.ts';
import { features, hasFeature } from '../versions/capabilities.ts';
import { findRefusals } from '../versions/refusals/refusals.ts';
import { changePolicies, hasKeys, listOf, policiesOf, teamKinds, vhostKinds, withoutKeys } from './document.ts';
import {
  convertExport,
  convertMirroredQueues,
  dropMirroring,
  type ExportTarget,
  groupByReason,
} from './quorum-export.ts';
import { asVhostExport, fetchVhostDocument } from './vhost-export.ts';

export type Transformation = keyof typeof transformations;

export interface TransformOptions {
  readonly names: readonly Transformation[];
  /** The version that will import the result. Default: that of the export, but at least 4.0.0. */
  readonly targetVersion?: string | undefined;
  readonly drop?: readonly string[] | undefined;
  readonly note: (line: string) => void;
}

/**
 * Applies transformations to the export of the cluster or of `vhost`, in order. Yields nothing before all have
 * succeeded. Throws DataError and export errors.
 */
export async function* transformExport(
  api: ManagementApi,
  {
    vhost,
    signal,
    ...options
  }: TransformOptions & { readonly vhost?: string | undefined; readonly signal: AbortSignal },
): AsyncGenerator<Uint8Array, void> {
  const document =
    vhost === undefined
      ? asRecord(parseJson(await text(exportDefinitions(api, undefined, { signal }))))
      : await fetchVhostDocument(api, vhost, { signal });
  const result = transformDefinitions(document, options);
  // An empty list would make --prune remove all permissions.
  const kinds = options.names.includes('exclude_permissions') ? vhostKinds : teamKinds;
  yield Buffer.from(printJson(vhost === undefined ? result : asVhostExport(result, kinds)));
}

/** Applies the named transformations in order. */
export function transformDefinitions(document: Fields, { names, targetVersion, drop, note }: TransformOptions): Fields {
  const sourceVersion = String(document.rabbitmq_version ?? document.rabbit_version);
  const version =
    targetVersion ?? (hasFeature(sourceVersion, 'mirrored_queues') ? features.mirrored_queues.until : sourceVersion);
  const warn = (line: string) => note(visible(`Warning for RabbitMQ ${version}: ${line}`));
  const target = { version, sourceVersion, drop, warn };
  const result = names.reduce<Fields>((current, name) => transformations[name](current, target), document);
  if (targetVersion !== undefined || names.some((name) => /quorum|cmq|mirroring/.test(name)))
    remainingRefusals(result, version).forEach(warn);
  return result;
}

/** All but the first two have the names of rabbitmqadmin v2. docs/definitions.md lists the differences. */
const transformations = {
  convert_to_quorum_queues: convertExport,
  drop_mirroring: dropMirroring,
  prepare_for_quorum_queue_migration: prepareForMigration,
  strip_cmq_keys_from_policies: (document, target) =>
    convertMirroredQueues(document, target, (definition) => withoutKeys(definition, /^ha-/)),
  drop_empty_policies: (document) => changePolicies(document, (policies) => policies.filter(hasKeys)),
  obfuscate_usernames: obfuscateUsernames,
  exclude_users: (document) => ({ ...document, users: [] }),
  exclude_permissions: (document) => ({ ...document, permissions: [], topic_permissions: [] }),
  exclude_runtime_parameters: (document) => ({ ...document, parameters: [] }),
  exclude_policies: (document) => ({ ...document, policies: [] }),
  no_op: (document) => document,
} satisfies Record<string, (document: Fields, target: ExportTarget) => Fields>;

function prepareForMigration(document: Fields, target: ExportTarget): Fields {
  const plainOverflow = (settings: Fields, key: string) =>
    settings[key] === 'reject-publish-dlx' ? { ...settings, [key]: 'reject-publish' } : settings;
  const converted = convertMirroredQueues(
    document,
    { ...target, drop: [...(target.drop ?? []), 'overflow'] },
    (definition) => plainOverflow(withoutKeys(definition, /^(ha-|queue-(mode|master-locator)$)/), 'overflow'),
  );
  const queues = listOf(converted, 'queues').map((queue) => ({
    ...queue,
    arguments: plainOverflow(withoutKeys(queue.arguments, /^x-ha-/), 'x-overflow'),
  }));
  return { ...converted, queues };
}

/** Users get numbers and no password. Permissions and URIs follow, also if an earlier transformation removed the users. */
function obfuscateUsernames(document: Fields): Fields {
  const aliases = new Map<unknown, string>();
  const aliasOf = (name: unknown) => {
    if (!aliases.has(name)) aliases.set(name, `obfuscated-user-${aliases.size + 1}`);
    return aliases.get(name);
  };
  const renamed = (permission: Fields) => ({ ...permission, user: aliasOf(permission.user) });
  const withoutLogins = (value: unknown, key?: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => withoutLogins(item));
    if (typeof value === 'object' && value?.constructor === Object)
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withoutLogins(item, name)]));
    if (typeof value !== 'string') return value;
    if (key === 'user_id') return aliasOf(value);
    if (!/^[a-z][\w+.-]*:\/\//i.test(value)) return value;
    const login = /(?<=^[^/]*\/\/)(?:([^:]*):\*{3}@?|(.*)@)/s;
    return hideInUri(value).replace(login, (_, user, alone) => `${aliasOf(percentDecode(user ?? alone))}@`);
  };
  return {
    ...document,
    users: listOf(document, 'users').map((user) => ({ ...user, name: aliasOf(user.name), password_hash: '' })),
    permissions: listOf(document, 'permissions').map(renamed),
    topic_permissions: listOf(document, 'topic_permissions').map(renamed),
    parameters: withoutLogins(listOf(document, 'parameters')),
    global_parameters: withoutLogins(listOf(document, 'global_parameters')),
  };
}

function remainingRefusals(document: Fields, version: string): readonly string[] {
  const lists = [
    ['queues', listOf(document, 'queues')],
    ['policies', listOf(document, 'policies')],
    ['operator_policies', policiesOf(document, 'operator-policies')],
  ] as const;
  return groupByReason(
    lists.flatMap(([kind, objects]) =>
      objects.flatMap((object) =>
        findRefusals(kind, { ...object }, { version })
          .filter(({ effect }) => effect !== 'uncertain')
          .map(
            ({ effect, problem }) =>
              [`${kind.replace('_', ' ')} would be ${effect}, because ${problem}`, object] as const,
          ),
      ),
    ),
  );
}
