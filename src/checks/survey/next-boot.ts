// The one answer to "which settings will this node have after its next start": the files on disk, whatever the running
// broker has read.

import { posix } from 'node:path';
import { CheckFailed } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import type { Setting } from '../../versions/config-settings.ts';
import type { NamedNode } from '../facts/node-queries.ts';

/** Where a broker looks for its settings, and what is there. */
export interface SettingsOnNode {
  /** RABBITMQ_CONFIG_FILE, with or without its extension. */
  readonly main: string;
  /** The pattern of RABBITMQ_CONFIG_FILES. */
  readonly more: string;
  readonly advanced: string;
  /** Contents by path. They may hold secrets. */
  readonly files: ReadonlyMap<string, string>;
  readonly links: readonly string[];
}

/** A file that the next boot reads. It may hold secrets. */
export interface BootConfigFile {
  readonly path: string;
  readonly content: string;
  readonly format: Setting['file'];
}

/**
 * Reads a node's settings from its disk. `loaded` are the files that the running broker reports, which add those whose
 * place rabbitctl cannot work out. Throws CheckFailed and the errors of `runAsOwner`.
 */
export async function readSettingsOnNode(
  { name, node }: NamedNode,
  loaded: readonly string[] = [],
): Promise<SettingsOnNode> {
  const argv = ['sh', '-c', settingsScript, 'rabbitctl', name, ...loaded];
  const { code, stdout, stderr } = await runAsOwner(node.host, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the settings of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  const decode = (text = '') => Buffer.from(text, 'base64').toString();
  const rows = stdout.split('\n').map((line) => line.split(' '));
  const entriesOf = (kind: string) =>
    rows.flatMap(([key = '', content]) =>
      key.startsWith(kind) ? [[decode(key.slice(kind.length)), decode(content)] as const] : [],
    );
  const [main = '', more = '', advanced = ''] = ['main', 'more', 'advanced'].map((key) => entriesOf(key)[0]?.[1]);
  return { main, more, advanced, files: new Map(entriesOf('file:')), links: entriesOf('link:').map(([path]) => path) };
}

/** Lists the files in boot order: the main file, conf.d in the order of the names as text, and last the Erlang terms. */
export function nextBootFiles(node: SettingsOnNode): readonly BootConfigFile[] {
  const { files, main, advanced } = node;
  const fixed = [main, `${main}.config`, `${main}.conf`, advanced];
  const others = [...files.keys()].filter((path) => !fixed.includes(path));
  const elsewhere = others.filter((path) => !isInDirectory(node, path));
  const [first, terms] = hasOldFormat(node) ? [[], mainFile(node)] : [[mainFile(node)], advanced];
  const read = (format: Setting['file'], paths: readonly string[]) =>
    paths.filter((path) => files.has(path)).map((path) => ({ path, content: files.get(path) ?? '', format }));
  return [
    ...read('rabbitmq.conf', [
      ...first,
      ...elsewhere.filter((path) => path.endsWith('.conf')),
      ...others.filter((path) => isInDirectory(node, path)).toSorted(),
    ]),
    ...read('advanced.config', [terms, ...elsewhere.filter((path) => !path.endsWith('.conf'))]),
  ];
}

/** Joins files in boot order into one text for each format, as `settingsOf` and the tables take them. */
export function joinFiles(files: readonly BootConfigFile[]): Readonly<Record<Setting['file'], string>> {
  const textOf = (wanted: Setting['file']) =>
    files.flatMap(({ format, content }) => (format === wanted ? `${content}\n` : [])).join('');
  return { 'rabbitmq.conf': textOf('rabbitmq.conf'), 'advanced.config': textOf('advanced.config') };
}

/** As in rabbit_prelaunch_conf, a file in the old format hides one in the new format. */
export function mainFile({ main, files }: SettingsOnNode): string {
  const existing = [main, `${main}.config`, `${main}.conf`].find((path) => files.has(path));
  return existing ?? (main.endsWith('.conf') ? main : `${main}.conf`);
}

export function hasOldFormat(node: SettingsOnNode): boolean {
  const path = mainFile(node);
  return path.endsWith('.config') || /^(\s|%.*\n)*\[/.test(node.files.get(path) ?? '');
}

export const isInDirectory = ({ more }: SettingsOnNode, path: string): boolean =>
  posix.dirname(path) === posix.dirname(more);

/** Returns the node's settings as they will be once the file of `--put`, called `name`, is in its place. */
export const withFile = (node: SettingsOnNode, name: string, content: string): SettingsOnNode => ({
  ...node,
  files: new Map(node.files).set(placeOf(node, name), content),
});

export function placeOf(node: SettingsOnNode, name: string): string {
  if (name === 'rabbitmq.conf') return mainFile(node);
  return name === 'advanced.config' ? node.advanced : posix.join(posix.dirname(node.more), name);
}

export const settingsScript = script('checks/survey/scripts/read-settings.sh');
