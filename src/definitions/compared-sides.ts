// Reads from a cluster what a comparison needs.

import type { ManagementApi } from '../api/management-api.ts';
import { DefinedObjects } from './defined-objects.ts';
import { readNamedObjects } from './named-objects.ts';
import { readVhostWithPermissions, type Waiting } from './partial-export.ts';
import { comparedVhost } from './placement.ts';
import { type DefinitionsFile, fetchDefinitions, type ReadDefinitionsOptions } from './read-definitions.ts';
import { usersOf } from './vhost-scope.ts';

/** A file, or a cluster that is still to be read. */
export type Side = DefinitionsFile | { readonly name: string; readonly api: ManagementApi };

/** Fetches the clusters among the sides; for one virtual host, if possible only its part and its users. Throws export errors. */
export async function fetchSides(
  sides: readonly [Side, Side],
  requested: string | undefined,
  options: ReadDefinitionsOptions & { readonly signal: AbortSignal },
): Promise<readonly [DefinitionsFile, DefinitionsFile]> {
  const waiting = { signal: options.signal };
  const vhost = comparedVhost(
    sides.flatMap((side) => ('api' in side ? [] : side)),
    requested,
  );
  const asFile = ({ name }: Side, objects: DefinedObjects): DefinitionsFile => ({ name, content: 'cluster', objects });
  const whole = async (side: Side) =>
    'api' in side ? asFile(side, await fetchDefinitions(side.api, side.name, waiting, options)) : side;
  if (vhost === undefined) return Promise.all([whole(sides[0]), whole(sides[1])]);

  const start = async (side: Side) => {
    const part = 'api' in side ? await fetchVhost(side.api, vhost, waiting) : undefined;
    return { side, part, file: part ? asFile(side, part) : await whole(side) };
  };
  const started = await Promise.all([start(sides[0]), start(sides[1])]);
  // The export of one virtual host has no users to compare with.
  const hasUsers = started.every(({ file }) => file.content !== 'vhost');
  const names = new Set(hasUsers ? started.flatMap(({ file }) => usersOf(file, vhost)) : []);
  const users = [...names].map((name) => ({ kind: 'users', record: { name } }) as const);
  const finish = async ({ side, part, file }: (typeof started)[0]) => {
    if (!part || !('api' in side)) return file;
    const found = await readNamedObjects(side.api, users, waiting);
    for (const { kind, record } of found ?? []) part.add(kind, record);
    return found ? file : whole(side);
  };
  return Promise.all([finish(started[0]), finish(started[1])]);
}

/** The virtual host with its objects and permissions. Undefined if only the export of the cluster can answer. */
async function fetchVhost(api: ManagementApi, vhost: string, options: Waiting): Promise<DefinedObjects | undefined> {
  const objects = new DefinedObjects();
  return (await readVhostWithPermissions(api, vhost, objects, options)) && objects;
}
