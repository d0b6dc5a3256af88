import { DataError, UsageError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import type { DefinedObjects } from './defined-objects.ts';
import { vhostKinds } from './document.ts';
import type { DefinitionsFile } from './read-definitions.ts';

/** The objects of a file, in the virtual hosts that they will belong to. */
export interface PlacedDefinitions {
  readonly objects: DefinedObjects;
  /** Set if all objects go into one virtual host, whatever they name. */
  readonly vhost?: string | undefined;
}

/**
 * Decides where an import puts the objects. `requested` is the value of -p. Of the export of one virtual host it takes
 * only the `kinds`, because a new cluster lacks the users of its permissions. Throws UsageError, DataError.
 */
export function placeDefinitions(file: DefinitionsFile, requested?: string, kinds = vhostKinds): PlacedDefinitions {
  const { content, objects } = file;
  if (content !== 'vhost') return { objects };
  const vhost = requested ?? file.vhost;
  if (vhost === undefined) throw unnamedVhost(file);
  // An empty name would address the whole cluster.
  if (vhost === '') throw new UsageError('the name of the virtual host is empty', { hint: 'Name one with -p.' });
  return { objects: objects.movedTo(vhost, kinds), vhost };
}

/** True if the export of one virtual host goes into another one, where its users are not meant to get rights. */
export const isCopy = ({ content, vhost }: DefinitionsFile, requested: string | undefined): boolean =>
  content === 'vhost' && requested !== undefined && requested !== vhost;

/** Places both sides of a comparison. If a virtual host is returned, only its objects are compared. Throws DataError. */
export function placeForComparison(
  first: DefinitionsFile,
  second: DefinitionsFile,
  requested: string | undefined,
): readonly [DefinedObjects, DefinedObjects, string | undefined] {
  const single = [second, first].filter(({ content }) => content === 'vhost');
  const vhost = comparedVhost([first, second], requested);
  if (vhost === undefined && single[0] !== undefined && single.length === 1) throw unnamedVhost(single[0]);
  // A mistyped name would make any two sides equal.
  if (vhost !== undefined && single.length === 0 && !namesVhost(first, vhost) && !namesVhost(second, vhost)) {
    throw new DataError(`neither ${first.name} nor ${second.name} has the virtual host '${visible(vhost)}'`, {
      hint: 'Correct -p, or omit it to compare everything.',
    });
  }
  const placed = ({ content, objects, settings }: DefinitionsFile) => {
    if (content !== 'vhost' || vhost === undefined) return objects;
    const moved = objects.movedTo(vhost);
    if (settings !== undefined) moved.add('vhosts', { ...settings, name: vhost });
    return moved;
  };
  return [placed(first), placed(second), vhost];
}

/** The virtual host of -p, or else that of the last file which is the export of one. */
export const comparedVhost = (files: readonly DefinitionsFile[], requested: string | undefined): string | undefined =>
  requested ?? files.findLast(({ content, vhost }) => content === 'vhost' && vhost !== undefined)?.vhost;

function namesVhost({ objects }: DefinitionsFile, vhost: string): boolean {
  if (objects.has('vhosts', { name: vhost })) return true;
  for (const index of objects.indexes()) if (objects.at(index).vhost === vhost) return true;
  return false;
}

const unnamedVhost = ({ name }: DefinitionsFile): DataError =>
  new DataError(`${name} is the export of one virtual host, and does not name it`, {
    hint: 'Name the virtual host: with -p for import_definitions and diff-definitions, or as "original_vhost_name" in the file.',
  });
