import { type ObjectKind, objectKinds } from '../api/definitions.ts';
import type { DefinedObjects } from './defined-objects.ts';
import type { Difference } from './differences.ts';
import { permissionKinds, vhostKinds } from './document.ts';
import type { PlacedDefinitions } from './placement.ts';
import type { DefinitionsFile } from './read-definitions.ts';

/** True if a side says something about this kind. A cluster has no `lists`, and says all. */
export const declares = ({ lists }: DefinitionsFile, kind: ObjectKind): boolean => lists?.has(kind) ?? true;

/**
 * Returns whether a difference concerns one virtual host: its objects, its own settings and its users. A file need not
 * declare the virtual host or the users, so it is no difference if it lacks them.
 */
export function concernsVhost(
  vhost: string,
  first: DefinitionsFile,
  second: DefinitionsFile,
): (difference: Difference) => boolean {
  const users = new Set([first, second].flatMap((side) => usersOf(side, vhost)));
  return ({ object, change }) => {
    if (object.kind !== 'users' && object.kind !== 'vhosts') return object.vhost === vhost;
    const isLeftOut = change !== 'changed' && (change === 'added' ? first : second).lists !== undefined;
    return !isLeftOut && (object.kind === 'users' ? users.has(object.name) : object.name === vhost);
  };
}

/** The virtual hosts of a file's `vhostKinds`. Undefined if one of these objects names none. */
export function vhostsOfContents(file: DefinedObjects): readonly string[] | undefined {
  const vhosts = new Set<string>();
  for (const index of file.indexes(vhostKinds)) {
    const { vhost } = file.at(index);
    if (vhost === undefined) return undefined;
    vhosts.add(vhost);
  }
  return [...vhosts].sort();
}

/** The kinds that the export of one virtual host lacks. */
export const clusterKinds = objectKinds.filter((kind) => !vhostKinds.includes(kind));

/** The virtual hosts of a file that has only their `vhostKinds`. Undefined for a file that is about the whole cluster. */
export function scopeOfImport({ objects, vhost }: PlacedDefinitions): readonly string[] | undefined {
  if (vhost !== undefined) return [vhost];
  return objects.size > 0 && objects.indexes(clusterKinds).next().done ? vhostsOfContents(objects) : undefined;
}

/** Those with permissions in the virtual host, or all users of a file that declares no other virtual host. */
export function usersOf({ objects, lists }: DefinitionsFile, vhost: string): readonly unknown[] {
  const permitted = permissionKinds.flatMap((kind) => [...objects.ofKind(kind)]);
  const places = [...permitted.map((one) => one.vhost), ...objects.ofKind('vhosts').map(({ name }) => name)];
  const isOnlyOne = lists !== undefined && places.every((place) => place === vhost);
  return [
    ...permitted.filter((one) => one.vhost === vhost).map(({ record }) => record.user),
    ...(isOnlyOne ? objects.ofKind('users').map(({ name }) => name) : []),
  ];
}
