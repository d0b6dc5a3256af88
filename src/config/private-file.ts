import { randomBytes } from 'node:crypto';
import { constants } from 'node:fs';
import { chmod, open, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeFolder } from '../make-folder.js';
import type { Environment } from './outer-layers.js';

/** Returns `$XDG_CACHE_HOME/rabbitctl`. Ignores a relative path, as the XDG specification requires. */
export function cacheFolder(env: Environment): string {
  const base = env.XDG_CACHE_HOME?.startsWith('/') ? env.XDG_CACHE_HOME : join(env.HOME ?? homedir(), '.cache');
  return join(base, 'rabbitctl');
}

/** Returns undefined if other users can read or write the file. Throws file system errors, including ENOENT. */
export async function readPrivate(file: string): Promise<string | undefined> {
  // Check and read through one handle, because the file could be replaced in between.
  const opened = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const found = await opened.stat();
    if (!found.isFile() || (found.mode & 0o077) !== 0 || found.uid !== process.getuid?.()) return undefined;
    return await opened.readFile('utf8');
  } finally {
    await opened.close();
  }
}

/** Writes the file atomically, with access for its owner only. Throws file system errors. */
export async function writePrivate(file: string, text: string): Promise<void> {
  const folder = dirname(file);
  const unfinished = `${file}.${randomBytes(4).toString('hex')}.part`;
  try {
    makeFolder(folder);
    await chmod(folder, 0o700);
    const opened = await open(unfinished, 'wx', 0o600);
    await opened.writeFile(text).finally(() => opened.close());
    await rename(unfinished, file);
  } catch (error) {
    await rm(unfinished, { force: true }).catch(() => {});
    throw error;
  }
}
