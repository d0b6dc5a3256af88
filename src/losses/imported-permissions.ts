import { isDeepStrictEqual } from 'node:util';
import { listAllPermissions, listAllTopicPermissions } from '../api/permissions.ts';
import { DefinedObjects } from '../definitions/defined-objects.ts';
import { kindSpecs, permissionKinds } from '../definitions/document.ts';
import { readNamedOrAll } from '../definitions/named-objects.ts';
import type { Loss } from '../queues/loss.ts';
import { objectKey } from '../text/object-key.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { type ClosingContext, closingLosses } from './closing-losses.ts';

/**
 * The side effects of importing permissions, after which newer brokers close the user's connections. A first permission
 * closes nothing, but a first topic permission does (rabbit_auth_backend_internal). Throws API errors.
 */
export async function importedPermissionLosses(
  context: ClosingContext,
  objects: DefinedObjects,
  version: string,
): Promise<readonly Loss[]> {
  if (!hasFeature(version, 'permission_changes_disconnect')) return [];
  const closed = new Set<string>();
  for (const kind of permissionKinds) {
    const wanted = [...objects.ofKind(kind)].map(({ record }) => record);
    if (wanted.length === 0) continue;
    const present = new DefinedObjects();
    const list = kind === 'permissions' ? listAllPermissions : listAllTopicPermissions;
    for (const row of await readNamedOrAll(context.cluster.api, kind, wanted, list)) present.add(kind, row);
    const { fields } = kindSpecs[kind];
    for (const record of wanted) {
      const index = present.indexOf(kind, record);
      const isChanged =
        index === -1 ? kind !== 'permissions' : !isDeepStrictEqual(fields(present.at(index).record), fields(record));
      if (isChanged) closed.add(objectKey({ vhost: String(record.vhost), name: String(record.user) }));
    }
  }
  if (closed.size === 0) return [];
  return closingLosses(context, ({ vhost = '', user = '' }) => closed.has(objectKey({ vhost, name: user })), undefined);
}
