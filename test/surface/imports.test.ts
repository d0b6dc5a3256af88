import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { importsOfSources, loadedWith } from './source-imports.js';

const sources = importsOfSources();

/** Who may import whom (ARCHITECTURE.md): types and `import()` count as well. */
const allowed: Readonly<Record<string, readonly string[]>> = {
  commands: [
    'cli/',
    'cluster/',
    'config/',
    'api/',
    'ssh/rabbitmqctl.ts',
    'operations/',
    'health/',
    'doctor/',
    'watch/',
    'generate/',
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
    'ssh/rabbitmqctl.ts',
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
  health: [
    ...[
      'cluster/',
      'config/',
      'api/',
      'ssh/',
      'errors.ts',
      'nearest.ts',
      'format/result.ts',
      'format/visible.ts',
      'format/colours.ts',
    ],
    ...['operations/health/', 'operations/checks/', 'operations/progress/', 'operations/tables/'],
  ],
  doctor: [
    ...[
      'cluster/',
      'config/',
      'api/',
      'ssh/',
      'errors.ts',
      'format/result.ts',
      'format/visible.ts',
      'format/colours.ts',
    ],
    ...['operations/health/', 'operations/progress/', 'operations/tables/'],
  ],
  watch: [
    ...['cluster/', 'config/', 'api/', 'errors.ts', 'file-error.ts'],
    ...['format/result.ts', 'format/visible.ts', 'format/colours.ts', 'format/display-width.ts'],
    ...['operations/clock.ts', 'operations/checks/check.ts', 'operations/progress/', 'stopwatch.ts'],
  ],
  generate: ['cluster/', 'config/', 'api/', 'errors.ts', 'format/result.ts', 'format/visible.ts'],
  operations: [
    ...[
      'cluster/',
      'config/',
      'api/',
      'ssh/',
      'errors.ts',
      'file-error.ts',
      'items.ts',
      'make-folder.ts',
      'nearest.ts',
    ],
    ...['format/result.ts', 'format/visible.ts', 'format/colours.ts', 'format/display-width.ts'],
  ],
  api: ['errors.ts', 'items.ts', 'nearest.ts', 'stopwatch.ts'],
  ssh: ['format/result.ts', 'format/visible.ts', 'errors.ts', 'items.ts', 'make-folder.ts', 'nearest.ts'],
  format: ['errors.ts', 'file-error.ts', 'items.ts', 'nearest.ts'],
  'file-error.ts': ['errors.ts'],
  'advice.ts': ['ssh/quote.ts'],
};

/** What every folder may import. The builder of advised lines quotes as for SSH. */
const forAll = ['advice.ts', 'on-abort.ts'];

/** Each library has its place; one that is not here is a new dependency, which needs a reason in ARCHITECTURE.md. */
const homes: Readonly<Record<string, readonly string[]>> = {
  ssh2: ['src/ssh/connection.ts', 'src/ssh/one-key.ts'],
  '@oclif/core': ['src/cli/'],
  undici: ['src/api/'],
  chalk: ['src/format/colours.ts'],
  'cli-table3': ['src/format/pretty_table.ts', 'src/format/terminal-table.ts'],
  'smol-toml': ['src/config/toml.ts'],
};

it('signals are listened to by onAbort alone, which lets hundreds do so', () => {
  const others = [...sources.keys()].filter((file) => /\.addEventListener\('abort'/.test(readFileSync(file, 'utf8')));
  expect(others).toEqual(['src/on-abort.ts']);
});

it('folders import only those they may', () => {
  const broken = [...sources].flatMap(([file, imports]) => {
    const folder = file.split('/')[1] ?? '';
    const may = [`${folder}/`, ...forAll, ...(allowed[folder] ?? [])].map((place) => `src/${place}`);
    return imports
      .map(({ target }) => target)
      .filter((target) => target.startsWith('src/') && !may.some((place) => target.startsWith(place)))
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

it('each library is imported where it lives, and nowhere else', () => {
  const used: Record<string, string[]> = {};
  for (const [file, imports] of sources) {
    for (const { target } of imports.filter(({ target }) => !/^(src\/|node:)/.test(target))) {
      const home = homes[target]?.find((place) => file.startsWith(place)) ?? file;
      used[target] = [...new Set([...(used[target] ?? []), home])];
    }
  }
  expect(used).toEqual(homes);
});

it('no file imports itself in a circle', () => {
  expect(circles()).toEqual([]);
});

/** Each circle once, as `a → b → a`. */
function circles(): readonly string[] {
  const found: string[] = [];
  const done = new Set<string>();
  const walk = (file: string, trail: readonly string[]): void => {
    const at = trail.indexOf(file);
    if (at !== -1) found.push([...trail.slice(at), file].join(' → '));
    if (at !== -1 || done.has(file)) return;
    for (const target of loadedWith(sources.get(file) ?? [])) walk(target, [...trail, file]);
    done.add(file);
  };
  for (const file of sources.keys()) walk(file, []);
  return found;
}
