import { lstat, readFile, readlink, realpath, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { batchLink, isBatchLink } from '../cli/process/batch-link.ts';
import { programPath, tools } from '../cli/process/program.ts';
import { ConfigError, DataError, UsageError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { isWindows } from '../system/platform.ts';

export default class InstallLinks extends BaseCommand<typeof InstallLinks> {
  static override readonly section = 'help';
  static override summary =
    "Creates links named after RabbitMQ's CLI tools, so that they work on this machine as on a node";
  static override needs: Needs = { via: 'local' };
  static override hasData = false;
  static override guide = 'docs/from-rabbitmqctl.md';
  static override args = {
    dir: { ...text('directory for the links; put it on the PATH before any installed RabbitMQ tools') },
  };
  static override flags = {
    force: rabbitctlOnly(flag('also replace files that are not links to rabbitctl')),
    remove: rabbitctlOnly(flag('remove the links, leaving other files untouched')),
  };
  static override examples = ['rabbitctl install-links ~/.local/bin', 'rabbitctl install-links --remove ~/.local/bin'];

  override withoutSettings(): boolean {
    return true;
  }

  override validate(): void {
    if (this.flags.remove && this.flags.force)
      throw new UsageError('--force cannot be combined with --remove, which only removes links to rabbitctl');
  }

  async run(): Promise<Result> {
    const { args, flags, note } = this.context;
    const program = programPath();
    if (flags.remove) return value(await removeLinks(args.dir, program, note));
    return value(await installLinks(args.dir, program, flags.force));
  }
}

/**
 * Creates a link for each tool name, keeping correct ones, and returns a line per link. Throws DataError and creates
 * nothing if the folder is missing or, without `force`, a name is taken by anything but a rabbitctl link.
 */
export async function installLinks(directory: string, program: string, force: boolean): Promise<readonly string[]> {
  await requireDirectory(directory);
  const found = await Promise.all(
    tools.map(async (tool) => [tool, await classifyPath(linkPath(directory, tool), program)] as const),
  );
  const taken = found.filter(([, status]) => status === 'directory' || (status === 'other' && !force));
  if (taken.length > 0) {
    const files = taken.map(([tool]) => linkPath(directory, tool));
    const message = `${files.join(', ')} ${files.length === 1 ? 'already exists and is not a known rabbitctl link' : 'already exist and are not known rabbitctl links'}`;
    const hint = taken.some(([, status]) => status === 'directory')
      ? 'No links were created. A directory is never replaced.'
      : 'No links were created. --force replaces files and links.';
    throw new DataError(message, { hint });
  }
  for (const [tool, status] of found) {
    if (status !== 'current') await replaceLink(program, tool, linkPath(directory, tool));
  }
  return tools.map((tool) => `${linkPath(directory, tool)} -> ${program}`);
}

const linkPath = (directory: string, tool: string): string => join(directory, isWindows ? `${tool}.bat` : tool);

/** Removes rabbitctl's links and returns a line for each. Reports the files it keeps through `note`. */
async function removeLinks(
  directory: string,
  program: string,
  note: (line: string) => void,
): Promise<readonly string[]> {
  await requireDirectory(directory);
  const removed: string[] = [];
  for (const tool of tools) {
    const file = linkPath(directory, tool);
    const status = await classifyPath(file, program);
    if (status === 'current' || status === 'earlier') {
      await orConfigError(file, rm(file));
      removed.push(`removed ${file}`);
    } else if (status !== 'nothing') note(`${file} was kept: it is not a known rabbitctl link`);
  }
  return removed.length > 0 ? removed : [`nothing removed: ${directory} has no rabbitctl links`];
}

/** `current` links to this program; `earlier` to a rabbitctl that has moved or belongs to another Node installation. */
type LinkStatus = 'nothing' | 'current' | 'earlier' | 'directory' | 'other';

async function classifyPath(file: string, program: string): Promise<LinkStatus> {
  try {
    const found = await lstat(file);
    if (found.isDirectory()) return 'directory';
    if (isWindows) return isBatchLink(await readFile(file, 'latin1')) ? 'earlier' : 'other';
    if (!found.isSymbolicLink()) return 'other';
    return await classifyTarget(resolve(dirname(file), await readlink(file)), program);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 'nothing';
    throw error;
  }
}

/** Classifies a link by its target. */
async function classifyTarget(target: string, program: string): Promise<LinkStatus> {
  if (target === program) return 'current';
  try {
    // Indirect links, such as through npm's link, also count.
    const resolved = await realpath(target);
    if (resolved === program) return 'current';
    const isRabbitctl = resolved.endsWith('/bin/run.js')
      ? await isRabbitctlPackage(dirname(dirname(resolved)))
      : installedNames.test(resolved);
    return isRabbitctl ? 'earlier' : 'other';
  } catch (error) {
    // A missing target is judged by its name. An inaccessible one could be any program.
    const gone = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return gone && installedNames.test(target) ? 'earlier' : 'other';
  }
}

/** The installed names of rabbitctl. The `completion` scripts recognise links by the same names. */
const installedNames = /\/(rabbitctl|rabbitctl-linux-[^/]+|rabbitctl\/bin\/run\.js)$/;

/** Checks package.json, because many tools have a bin/run.js and a clone's folder can have any name. */
async function isRabbitctlPackage(directory: string): Promise<boolean> {
  try {
    return JSON.parse(await readFile(join(directory, 'package.json'), 'utf8')).name === 'rabbitctl';
  } catch {
    return false;
  }
}

/** Replaces the file atomically, so the tool name always exists. */
async function replaceLink(program: string, tool: string, file: string): Promise<void> {
  // Under Wine, Bun's writeFile needs an absolute path.
  const temporary = `${isWindows ? resolve(file) : file}.rabbitctl-${process.pid}`;
  const launcher = process.versions.bun === undefined ? [process.execPath, program] : [program];
  const making = isWindows ? writeFile(temporary, batchLink(launcher, tool)) : symlink(program, temporary);
  await orConfigError(
    file,
    making.then(() => rename(temporary, file)),
  );
}

async function requireDirectory(directory: string): Promise<void> {
  const found = await stat(directory).catch(() => undefined);
  if (found?.isDirectory() !== true) throw new DataError(`no such directory: ${directory}`);
}

/** The usual cause is a folder owned by root. */
async function orConfigError<T>(link: string, changing: Promise<T>): Promise<T> {
  try {
    return await changing;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const reason = code === 'EACCES' || code === 'EPERM' ? 'permission denied' : code;
    throw new ConfigError(`${link} cannot be changed: ${reason}`, {
      hint: 'Choose a directory that you can write to.',
      cause,
    });
  }
}
