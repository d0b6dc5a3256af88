import { policyLosses } from '../changes/policy-writes.ts';
import type { DefinedObject } from '../definitions/defined-objects.ts';
import { kindSpecs, permissionKinds } from '../definitions/document.ts';
import { policyWritesOf } from '../definitions/policy-losses.ts';
import type { Inventory } from '../definitions/stale-objects.ts';
import type { Loss } from '../queues/loss.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { type ClosingContext, closingLosses } from './closing-losses.ts';

/** What removing these policies and permissions after the import would cost the objects that stay. Throws API errors. */
export async function prunedLosses(
  context: ClosingContext,
  { vhost, version, file }: Omit<Inventory, 'objects'>,
  removable: readonly DefinedObject[],
): Promise<readonly Loss[]> {
  const cleared = removable.flatMap(({ kind, name }) => (kind === 'policies' ? { kind, vhost, name } : []));
  const users = new Set(removable.flatMap(({ kind, record }) => (permissionKinds.includes(kind) ? record.user : [])));
  const closes = users.size > 0 && hasFeature(version, 'permission_changes_disconnect');
  const found = await Promise.all([
    cleared.length === 0 ? [] : policyLosses(context, [...policyWritesOf({ objects: file }), ...cleared]),
    closes ? closingLosses(context, (one) => one.vhost === vhost && users.has(one.user), undefined, vhost) : [],
  ]);
  const gone = new Set(
    removable.map(({ kind, name }) => `${kindSpecs[kind].noun} "${name}" in virtual host "${vhost}"`),
  );
  return found.flat().filter(({ object }) => !gone.has(object));
}
