import { join, posix } from 'node:path';
import type { BackedUpNode } from './backup-directory.ts';
import { readTexts } from './read-archive.ts';

/** The files of a node that its backup lacks. */
export interface OmittedFiles {
  /** The settings name these, or they are settings themselves. */
  readonly needed: readonly string[];
  readonly others: readonly string[];
}

/** Reads the settings in a backup, because they may name keys outside the saved directories. Throws like `readArchive`. */
export async function findOmittedFiles(directory: string, node: BackedUpNode): Promise<OmittedFiles> {
  const texts = await readTexts(join(directory, node.configuration.path), isSettingsFile);
  return omittedFilesOf([...texts.values()].join('\n'), node);
}

/** `settings` may mix the formats of rabbitmq.conf, advanced.config and rabbitmq-env.conf. */
export function omittedFilesOf(
  settings: string,
  { files, leftOut }: Pick<BackedUpNode, 'files' | 'leftOut'>,
): OmittedFiles {
  const text = settings.replace(/(^|[\s,{}[\]])[#%].*/g, '$1');
  const mentioned = new Set(pathsIn(text, anyPath));
  const directories = [...mentioned].map((path) => posix.join(path, '/'));
  const isNamed = (path: string) => mentioned.has(path) || directories.includes(`${posix.dirname(path)}/`);
  const isSaved = (path: string) =>
    files.some((file) => file.path === path || file.path.startsWith(posix.join(path, '/')));
  const needed = new Set([
    ...leftOut.filter((path) => isSettingsFile(path) || isNamed(path)),
    ...pathsIn(text, inputPath).filter((path) => !isSaved(path)),
  ]);
  return { needed: [...needed].toSorted(), others: leftOut.filter((path) => !needed.has(path)) };
}

export const isSettingsFile = (path: string): boolean => /\.(conf|config)$/.test(path);

/** An absolute path in quotes, or one without them. */
const anyPath = /["'](\/[^"'\n]*)["']|(\/[^\s"']*)/g;

/** The value of a setting for a file that the broker reads. */
const inputPath = new RegExp(
  String.raw`(?:certfile|keyfile|dhfile|ssl_dist_optfile|signing_keys\.[\w-]+|load_definitions|definitions\.local\.path)[\s=,<]+(?:${anyPath.source})`,
  'g',
);

/** Omits a path with a variable, which only the broker can expand. */
const pathsIn = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)]
    .map(([, quoted, bare]) => posix.join(quoted ?? bare ?? ''))
    .filter((path) => !path.includes('$'));
