import { lstat, readFile, readlink, realpath, rename, rm, stat, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ConfigError, DataError } from '../errors.js';
import { tools } from './tools.js';

/**
 * Creates a link for each tool name, keeping correct ones, and returns a line per link. Throws DataError and creates
 * nothing if the folder is missing or, without `force`, a name is taken by anything but a rabbitctl link.
 */
export async function installLinks(folder: string, program: string, force: boolean): Promise<readonly string[]> {
  await refuseNoFolder(folder);
  const found = await Promise.all(
    tools.map(async (tool) => [tool, await whatIs(join(folder, tool), program)] as const),
  );
  const taken = found.filter(([, what]) => what === 'directory' || (what === 'other' && !force));
  if (taken.length > 0) {
    const files = taken.map(([tool]) => join(folder, tool));
    const all = `${files.join(', ')} ${files.length === 1 ? 'already exists and is not a known rabbitctl link' : 'already exist and are not known rabbitctl links'}`;
    const hint = taken.some(([, what]) => what === 'directory')
      ? 'No links were created. A directory is never replaced.'
      : 'No links were created. --force replaces files and links.';
    throw new DataError(all, { hint });
  }
  for (const [tool, what] of found) {
    if (what !== 'current') await link(program, join(folder, tool));
  }
  return tools.map((tool) => `${join(folder, tool)} -> ${program}`);
}

/** Removes rabbitctl's links and returns a line for each. Reports the files it keeps through `note`. */
export async function removeLinks(
  folder: string,
  program: string,
  note: (line: string) => void,
): Promise<readonly string[]> {
  await refuseNoFolder(folder);
  const removed: string[] = [];
  for (const tool of tools) {
    const file = join(folder, tool);
    const what = await whatIs(file, program);
    if (what === 'current' || what === 'earlier') {
      await orConfigError(rm(file));
      removed.push(`removed ${file}`);
    } else if (what !== 'nothing') note(`${file} was kept: it is not a known rabbitctl link`);
  }
  return removed.length > 0 ? removed : [`nothing removed: ${folder} has no rabbitctl links`];
}

/** `current` links to this program; `earlier` to a rabbitctl that has moved or belongs to another Node installation. */
type What = 'nothing' | 'current' | 'earlier' | 'directory' | 'other';

async function whatIs(file: string, program: string): Promise<What> {
  try {
    const found = await lstat(file);
    if (found.isDirectory()) return 'directory';
    if (!found.isSymbolicLink()) return 'other';
    return await whatIsAt(resolve(dirname(file), await readlink(file)), program);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 'nothing';
    throw error;
  }
}

/** Classifies a link by its target. */
async function whatIsAt(target: string, program: string): Promise<What> {
  if (target === program) return 'current';
  try {
    // Indirect links, such as through npm's link, also count.
    const end = await realpath(target);
    if (end === program) return 'current';
    const ours = end.endsWith('/bin/run.js') ? await isOurPackage(dirname(dirname(end))) : installedNames.test(end);
    return ours ? 'earlier' : 'other';
  } catch (error) {
    // A missing target is judged by its name. An inaccessible one could be any program.
    const gone = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return gone && installedNames.test(target) ? 'earlier' : 'other';
  }
}

/** The installed names of rabbitctl. The `completion` scripts recognise links by the same names. */
const installedNames = /\/(rabbitctl|rabbitctl-linux-[^/]+|rabbitctl\/bin\/run\.js)$/;

/** Checks package.json, because many tools have a bin/run.js and a clone's folder can have any name. */
async function isOurPackage(folder: string): Promise<boolean> {
  try {
    return JSON.parse(await readFile(join(folder, 'package.json'), 'utf8')).name === 'rabbitctl';
  } catch {
    return false;
  }
}

/** Replaces the file atomically, so the tool name always exists. */
async function link(program: string, file: string): Promise<void> {
  const unfinished = `${file}.rabbitctl-${process.pid}`;
  await orConfigError(symlink(program, unfinished).then(() => rename(unfinished, file)));
}

async function refuseNoFolder(folder: string): Promise<void> {
  const found = await stat(folder).catch(() => undefined);
  if (found?.isDirectory() !== true) throw new DataError(`no such directory: ${folder}`);
}

/** The usual cause is a folder owned by root. */
async function orConfigError<T>(changing: Promise<T>): Promise<T> {
  try {
    return await changing;
  } catch (cause) {
    const { code, path } = cause as NodeJS.ErrnoException;
    const reason = code === 'EACCES' || code === 'EPERM' ? 'permission denied' : code;
    throw new ConfigError(`${path ?? 'the link'} cannot be changed: ${reason}`, { cause });
  }
}
