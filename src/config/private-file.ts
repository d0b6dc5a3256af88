import { constants } from 'node:fs';
import { chmod, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { homeDirectory } from '../system/account.ts';
import { makePrivateDirectory } from '../system/make-folder.ts';
import { isWindows, windowsFolder } from '../system/platform.ts';
import { writeAtomically } from '../system/write-atomically.ts';
import type { Environment } from './flags-and-env.ts';

/**
 * Returns `$XDG_CACHE_HOME/rabbitctl`. Ignores a relative path, as the XDG specification requires.
 * On Windows only the user's own folder keeps a file private, so the variable has no effect.
 */
export function cacheDirectory(env: Environment, windows = isWindows): string {
  if (windows) return windowsFolder(env, 'LOCALAPPDATA');
  const base = env.XDG_CACHE_HOME?.startsWith('/') ? env.XDG_CACHE_HOME : join(homeDirectory(env), '.cache');
  return join(base, 'rabbitctl');
}

/** Returns undefined if other users can read or write the file. Throws file system errors, including ENOENT. */
export async function readPrivate(file: string, windows = isWindows): Promise<string | undefined> {
  // Check and read through one handle, because the file could be replaced in between.
  await using handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const stats = await handle.stat();
  const isOwn = windows || ((stats.mode & 0o077) === 0 && stats.uid === process.getuid?.());
  if (!stats.isFile() || !isOwn) return undefined;
  return await handle.readFile('utf8');
}

/** Writes the file atomically, with access for its owner only. Throws file system errors. */
export async function writePrivate(file: string, text: string): Promise<void> {
  const directory = dirname(file);
  makePrivateDirectory(directory);
  await chmod(directory, 0o700);
  writeAtomically(file, text);
}
