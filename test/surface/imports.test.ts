import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { importsOfSources, loadedWith } from './source-imports.js';

const sources = importsOfSources();

const belowChecks = ['cluster/', 'config/', 'api/', 'ssh/', 'errors.ts'];

/** The pure files of `format` that folders use to write text for people. */
const text = ['result', 'visible', 'colours', 'display-width', 'prose', 'grouped', 'time-text'].map(
  (name) => `format/${name}.ts`,
);

/** The imports that each folder may have (ARCHITECTURE.md). Types and `import()` count too. */
const allowed: Readonly<Record<string, readonly string[]>> = {
  commands: [
    'cli/',
    'cluster/',
    'config/',
    'api/',
    'operations/',
    'health/',
    'doctor/',
    'watch/',
    'generate/',
    'output/',
    'format/',
    'errors.ts',
    'file-error.ts',
    'items.ts',
    'nearest.ts',
  ],
  cli: [
    'cluster/',
    'config/',
    'format/',
    'output/',
    'ssh/host.ts',
    'errors.ts',
    'file-error.ts',
    'items.ts',
    'nearest.ts',
  ],
  config: ['api/', 'ssh/host.ts', 'ssh/terminal.ts', 'errors.ts', 'make-folder.ts', 'nearest.ts'],
  cluster: [
    ...['config/', 'api/', 'ssh/', 'format/', 'errors.ts', 'file-error.ts', 'items.ts', 'make-folder.ts', 'nearest.ts'],
    'stopwatch.ts',
  ],
  checks: belowChecks,
  health: ['checks/', 'watch/', 'clock.ts', ...belowChecks, ...text, 'nearest.ts'],
  doctor: ['checks/', ...belowChecks, ...text],
  watch: ['checks/', 'cluster/', 'config/', 'api/', ...text, 'clock.ts', 'errors.ts', 'file-error.ts', 'stopwatch.ts'],
  generate: [
    'cluster/',
    'config/',
    'api/',
    'errors.ts',
    'format/result.ts',
    'format/visible.ts',
    'file-error.ts',
    'make-folder.ts',
    'ssh/quote.ts',
  ],
  operations: [
    'checks/',
    ...belowChecks,
    ...text,
    'clock.ts',
    'file-error.ts',
    'items.ts',
    'make-folder.ts',
    'nearest.ts',
  ],
  api: ['errors.ts', 'items.ts', 'nearest.ts', 'stopwatch.ts'],
  output: ['format/', 'api/json.ts', 'errors.ts'],
  ssh: [
    'format/result.ts',
    'format/visible.ts',
    'errors.ts',
    'file-error.ts',
    'items.ts',
    'make-folder.ts',
    'nearest.ts',
  ],
  format: ['errors.ts', 'file-error.ts', 'items.ts', 'nearest.ts'],
  'file-error.ts': ['errors.ts'],
  'text-input.ts': ['errors.ts'],
  'text-lines.ts': ['errors.ts'],
  'advice.ts': ['ssh/quote.ts'],
};

/** The files that every folder may import. advice.ts uses the quoting code of SSH. */
const forAll = ['account.ts', 'advice.ts', 'on-abort.ts', 'text-input.ts', 'text-lines.ts'];

/**
 * The places that may import each library. An unlisted library is a new dependency, which needs a reason in
 * ARCHITECTURE.md.
 */
const homes: Readonly<Record<string, readonly string[]>> = {
  ssh2: ['src/ssh/connection.ts', 'src/ssh/login.ts', 'src/ssh/one-key.ts'],
  '@oclif/core': ['src/cli/'],
  undici: ['src/api/'],
  'wrap-ansi': ['src/watch/screen-lines.ts'],
  chalk: ['src/format/colours.ts'],
  'cli-table3': ['src/format/pretty_table.ts', 'src/format/terminal-table.ts'],
  yaml: ['src/generate/new-cluster.ts', 'src/output/writers.ts'],
  'smol-toml': ['src/config/toml.ts'],
};

it('only onAbort adds abort listeners, because it supports hundreds per signal', () => {
  const others = [...sources.keys()].filter((file) => /\.addEventListener\('abort'/.test(readFileSync(file, 'utf8')));
  expect(others).toEqual(['src/on-abort.ts']);
});

it('folders import only the folders that they are allowed to', () => {
  const broken = [...sources].flatMap(([file, imports]) => {
    const folder = file.split('/')[1] ?? '';
    const permitted = [`${folder}/`, ...forAll, ...(allowed[folder] ?? [])].map((place) => `src/${place}`);
    return imports
      .map(({ target }) => target)
      .filter((target) => target.startsWith('src/') && !permitted.some((place) => target.startsWith(place)))
      .map((target) => `${file} → ${target}`);
  });
  expect(broken).toEqual([]);
});

it('no command imports another', () => {
  const broken = [...sources].flatMap(([file, imports]) =>
    imports
      .filter(({ target }) => file.startsWith('src/') && target.startsWith('src/commands/'))
      .map(({ target }) => `${file} → ${target}`),
  );
  expect(broken).toEqual([]);
});

it('each library is imported only in its listed places', () => {
  const used: Record<string, string[]> = {};
  for (const [file, imports] of sources) {
    for (const { target } of imports.filter(({ target }) => !/^(src\/|node:)/.test(target))) {
      const home = homes[target]?.find((place) => file.startsWith(place)) ?? file;
      used[target] = [...new Set([...(used[target] ?? []), home])];
    }
  }
  expect(used).toEqual(homes);
});

it('files have no import cycles', () => {
  const files = new Map([...sources].map(([file, imports]) => [file, loadedWith(imports)]));
  expect(circles(files)).toEqual([]);
});

it('the folders of src have no import cycles, even for types', () => {
  const folderOf = (file: string) => /^src\/([^/]+)\//.exec(file)?.[1];
  const folders = new Map<string, readonly string[]>();
  for (const [file, imports] of sources) {
    const folder = folderOf(file);
    if (folder === undefined) continue;
    const others = imports.flatMap(({ target }) => folderOf(target) ?? []).filter((other) => other !== folder);
    folders.set(folder, [...new Set([...(folders.get(folder) ?? []), ...others])]);
  }
  expect(circles(folders)).toEqual([]);
});

it('node tools are called through node.tool(), except for discovery and streamed output', () => {
  const outsideSsh = [...sources.keys()].filter((file) => !file.startsWith('src/ssh/'));
  const importers = (wanted: string) =>
    outsideSsh.filter((file) => sources.get(file)?.some(({ target }) => target === wanted));
  // parseToolJson only parses text, so any file may import it.
  const importsRunner = (file: string) =>
    readFileSync(file, 'utf8')
      .replace(/^import \{ parseToolJson \} from .*$/m, '')
      .includes('ssh/rabbitmqctl.js');
  expect(importers('src/ssh/rabbitmqctl.ts').filter(importsRunner)).toEqual(['src/cluster/tool-call.ts']);
  expect(new Set(importers('src/cluster/tool-call.ts'))).toEqual(
    new Set(['src/cluster/broker-node.ts', 'src/cluster/discovery.ts', 'src/cli/node-tool.ts']),
  );
  const addLongnames = outsideSsh.filter((file) => readFileSync(file, 'utf8').includes("'--longnames'"));
  expect(addLongnames).toEqual(['src/cluster/tool-call.ts']);
});

/** Lists each import cycle once, as `a → b → a`. */
function circles(graph: ReadonlyMap<string, readonly string[]>): readonly string[] {
  const found: string[] = [];
  const done = new Set<string>();
  const walk = (file: string, trail: readonly string[]): void => {
    const at = trail.indexOf(file);
    if (at !== -1) found.push([...trail.slice(at), file].join(' → '));
    if (at !== -1 || done.has(file)) return;
    for (const target of graph.get(file) ?? []) walk(target, [...trail, file]);
    done.add(file);
  };
  for (const file of graph.keys()) walk(file, []);
  return found;
}
