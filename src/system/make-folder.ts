import { mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Creates an owner-only directory and its missing parents. Returns false if it already existed. Works level by level,
 * because Node's recursive mkdir never returns under a directory such as /proc. Throws file system errors, including
 * EEXIST if the path is not a directory.
 */
export function makePrivateDirectory(directory: string, withParents = true): boolean {
  try {
    mkdirSync(directory, { mode: 0o700 });
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // The directory already existed, or another process just created it.
    if (code === 'EEXIST' && statSync(directory).isDirectory()) return false;
    if (code !== 'ENOENT' || !withParents) throw error;
    makePrivateDirectory(dirname(directory));
    return makePrivateDirectory(directory, false);
  }
}
