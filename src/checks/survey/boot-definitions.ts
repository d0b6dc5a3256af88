import type { Fields } from '../../api/definitions.ts';
import { parseBootFile, readBootFiles } from '../../definitions/boot/read-files.ts';
import type { Setting } from '../../versions/config-settings.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { errorWithHint } from '../finding.ts';

/** What a node's settings say about the definitions that it imports at each start. */
export interface BootSettings {
  /** Files or directories, in the order of their import. */
  readonly paths: readonly string[];
  readonly usesHttps: boolean;
  readonly skipsUnchanged: boolean;
  /** The node's own `default_queue_type`. */
  readonly queueType: string | undefined;
}

export interface BootingNode extends NamedNode {
  readonly boot: BootSettings;
}

/** A file that has the same path and text on these nodes. */
export interface SharedBootFile {
  readonly path: string;
  /** Undefined if the text is not JSON. It holds secrets. */
  readonly document: Fields | undefined;
  readonly nodes: readonly BootingNode[];
}

export interface BootSurvey {
  readonly files: readonly SharedBootFile[];
  readonly unread: readonly { readonly node: string; readonly reason: string }[];
}

/** Reads the definitions that the nodes import at boot. Logs in only to nodes that have some. */
export async function surveyBootDefinitions(nodes: readonly BootingNode[]): Promise<BootSurvey> {
  const { found, unchecked } = await askEach(
    nodes.flatMap((member) => member.boot.paths.map((path) => ({ member, path }))),
    async ({ member, path }) => (await readBootFiles(member.node, path)).map((file) => ({ ...file, member })),
  );
  const files = new Map<string, SharedBootFile>();
  for (const file of found) {
    const key = `${file.path}\0${file.text}`;
    const known = files.get(key) ?? { path: file.path, document: parseBootFile(file), nodes: [] };
    files.set(key, { ...known, nodes: [...known.nodes, file.member] });
  }
  const unread = [
    ...unchecked.map(({ node: { member, path }, error }) => ({
      node: member.name,
      reason: `it imports ${path} at each start: ${errorWithHint(error)}`,
    })),
    ...nodes
      .filter(({ boot }) => boot.usesHttps)
      .map(({ name }) => ({ node: name, reason: 'it imports definitions over HTTPS, which rabbitctl does not fetch' })),
  ];
  return { files: [...files.values()], unread };
}

/** Takes the settings of a node's next boot. */
export function bootSettingsOf(settings: readonly Pick<Setting, 'name' | 'value'>[]): BootSettings {
  const read = (...names: readonly string[]) =>
    settings.findLast(({ name }) => names.includes(name))?.value.replace(/^(?:<<)?"(.*)"(?:\/utf8)?(?:>>)?$/, '$1');
  const backend = read('definitions.import_backend', 'rabbit.definitions.import_backend') ?? '';
  const paths = [
    read('management.load_definitions', 'rabbitmq_management.load_definitions'),
    read('load_definitions', 'rabbit.load_definitions'),
    backend.includes('local') ? read('definitions.local.path', 'rabbit.definitions.local_path') : undefined,
  ];
  return {
    paths: [...new Set(paths.flatMap((path) => (path === undefined || path === 'none' ? [] : path)))],
    usesHttps: backend.includes('http'),
    skipsUnchanged: read('definitions.skip_if_unchanged', 'rabbit.definitions.skip_if_unchanged') === 'true',
    queueType: read('default_queue_type', 'rabbit.default_queue_type')?.replace(/^rabbit_(.*)_queue$/, '$1'),
  };
}
