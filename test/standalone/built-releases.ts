import { cpSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../lab/child-process.ts';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

export interface Releases {
  /** Paths. */
  readonly npm: string;
  readonly standalone: string;
  readonly debian: string;
}

/** Copies the working tree to a new repository with one commit, so that uncommitted changes are tested too. */
export async function committedSources(place: string): Promise<string> {
  const repository = join(place, 'sources');
  const unneeded = ['node_modules', '.git', 'dist'].map((name) => join(root, name));
  cpSync(root, repository, { recursive: true, filter: (source) => !unneeded.includes(source) });
  const git = (...argv: string[]) => run(['git', '-C', repository, ...argv]);
  await git('init', '--quiet');
  await git('add', '--all');
  await git('-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '--message', 'All of it');
  return repository;
}

/** Builds all release files as docs/install.md describes, in a clone of `repository` in `place`, with this umask. */
export async function buildReleases(repository: string, place: string, umask: string): Promise<Releases> {
  const clone = await cloneOf(repository, place, umask);
  await run(as(umask, ['npm', '--prefix', clone, 'run', 'build:release', '--', 'x64']), { deadline: 640 });
  const directory = join(clone, 'dist/release');
  const file = (end: string) => join(directory, readdirSync(directory).find((name) => name.endsWith(end)) ?? end);
  return { npm: file('.tgz'), standalone: file('-linux-x64'), debian: file('.deb') };
}

/** Builds the npm package of `clone` and resolves to its tarball in `place`. */
export async function pack(clone: string, place: string, umask: string): Promise<string> {
  const output = await run(as(umask, ['npm', 'pack', '--pack-destination', place, clone]), { deadline: 240 });
  return join(place, output.trim().split('\n').at(-1) ?? '');
}

/** Builds the Debian package and the executable that it contains. */
export async function buildDebian(
  clone: string,
  umask: string,
  architecture: 'x64' | 'arm64',
): Promise<Omit<Releases, 'npm'>> {
  await run(as(umask, ['npm', '--prefix', clone, 'run', 'build:deb', '--', architecture]), { deadline: 400 });
  const dist = join(clone, 'dist');
  const debian = readdirSync(dist).find((name) => name.endsWith('.deb')) ?? '';
  return { standalone: join(dist, `rabbitctl-linux-${architecture}`), debian: join(dist, debian) };
}

/** Clones the repository and links this tree's npm packages into it. */
export async function cloneOf(repository: string, place: string, umask: string): Promise<string> {
  const clone = join(place, 'tree');
  mkdirSync(place, { recursive: true });
  await run(as(umask, ['git', 'clone', '--quiet', repository, clone]));
  // Links each entry instead of the whole directory, because npm runs programs that are installed beside a package.
  mkdirSync(join(clone, 'node_modules'));
  for (const name of readdirSync(join(root, 'node_modules'))) {
    symlinkSync(join(root, 'node_modules', name), join(clone, 'node_modules', name));
  }
  return clone;
}

const as = (umask: string, argv: readonly string[]): string[] => [
  'sh',
  '-c',
  'umask "$0" && exec "$@"',
  umask,
  ...argv,
];
