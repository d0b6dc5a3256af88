import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { expect, it } from 'vitest';
import { importsOfSources, loadedWith } from './source-imports.ts';

const sources = importsOfSources();

/** What rabbitctl knows about a cluster and its contents. */
const model = ['definitions/', 'queues/', 'status/', 'cluster/', 'versions/', 'run-options/'];

/** Code that runs programs on a machine may also quote their words. */
const ssh = ['ssh/', 'text/quote.ts'];

const belowChecks = [...model, 'config/', 'api/', 'machines/', ...ssh, 'errors.ts'];

/** The pure files of `format` that folders use to write text for people. */
const text = ['result', 'visible', 'colours', 'prose', 'shorten-apart', 'grouped', 'time-text'].map(
  (name) => `format/${name}.ts`,
);

const belowCluster = ['versions/', 'run-options/', 'api/', 'format/', 'errors.ts', 'async/items.ts'];

const belowRuns = [
  'amqp/',
  'checks/',
  'diagnosis/',
  ...belowChecks,
  ...text,
  'async/clock.ts',
  'system/file-error.ts',
  'async/items.ts',
  'system/make-folder.ts',
  'text/nearest.ts',
];

/** The code that several commands share, by subject. It may use their `Context`. */
const subjects = ['lists/', 'losses/', 'changes/', 'encryption/'];

const belowSubjects = [
  'cli/',
  ...model,
  'config/',
  'api/',
  'format/',
  'errors.ts',
  'async/items.ts',
  'text/nearest.ts',
];

/** The imports that each folder may have (ARCHITECTURE.md). Types and `import()` count too. */
const allowed: Readonly<Record<string, readonly string[]>> = {
  commands: [
    'amqp/',
    'cli/',
    ...subjects,
    ...model,
    'config/',
    'api/',
    'operations/',
    'runs/',
    'health/',
    'doctor/',
    'support/',
    'describe/',
    'watch/',
    'generate/',
    'output/',
    'format/',
    'errors.ts',
    'system/file-error.ts',
    'async/items.ts',
    'text/nearest.ts',
  ],
  lists: [...belowSubjects, 'async/clock.ts', 'async/poll.ts'],
  losses: ['changes/', 'checks/preflight/dead-letters.ts', 'checks/survey/exposed-consumers.ts', ...belowSubjects],
  changes: [...belowSubjects, 'async/clock.ts'],
  encryption: belowSubjects,
  'cli/flags/settings.ts': ['api/json.ts'],
  cli: [
    ...model,
    'config/',
    'format/',
    'output/',
    'ssh/follow.ts',
    'ssh/host.ts',
    'ssh/redact.ts',
    'errors.ts',
    'system/file-error.ts',
    'async/items.ts',
    'text/nearest.ts',
  ],
  config: [
    'api/',
    'ssh/host.ts',
    'ssh/terminal.ts',
    'errors.ts',
    'system/file-error.ts',
    'system/make-folder.ts',
    'text/nearest.ts',
  ],
  definitions: [
    'config/addresses.ts',
    'queues/',
    'cluster/',
    'machines/',
    ...ssh,
    'system/file-error.ts',
    'text/nearest.ts',
    ...belowCluster,
  ],
  queues: ['cluster/', 'async/clock.ts', 'async/poll.ts', 'text/nearest.ts', ...belowCluster],
  status: ['cluster/', 'async/clock.ts', 'async/poll.ts', ...belowCluster],
  'versions/khepri.ts': ['api/feature-flags.ts'],
  'versions/refusals': ['api/', 'text/nearest.ts'],
  cluster: ['config/', 'machines/', ...ssh, 'async/clock.ts', ...belowCluster],
  amqp: [
    ...model,
    'api/',
    'errors.ts',
    'system/file-error.ts',
    'async/clock.ts',
    'format/prose.ts',
    'format/visible.ts',
    'format/condition.ts',
    'text/nearest.ts',
  ],
  checks: [
    ...belowChecks,
    'format/prose.ts',
    'format/visible.ts',
    'async/clock.ts',
    'async/items.ts',
    'system/file-error.ts',
  ],
  diagnosis: ['checks/', ...belowChecks],
  support: ['health/', 'doctor/', 'checks/', ...belowChecks, ...text, 'system/file-error.ts'],
  describe: [
    'health/',
    'watch/',
    'checks/',
    ...model,
    'config/',
    'api/',
    'format/',
    'errors.ts',
    'async/items.ts',
    'text/nearest.ts',
  ],
  'describe/live-exchange.ts': ['amqp/'],
  'health/probe': ['amqp/'],
  health: ['checks/', 'diagnosis/', 'watch/', 'async/clock.ts', ...belowChecks, ...text, 'text/nearest.ts'],
  doctor: ['checks/', 'diagnosis/', 'async/clock.ts', ...belowChecks, ...text],
  watch: ['checks/', ...model, 'config/', 'api/', ...text, 'async/clock.ts', 'errors.ts', 'system/file-error.ts'],
  generate: [
    ...model,
    'config/',
    'api/',
    'errors.ts',
    'format/result.ts',
    'format/visible.ts',
    'system/file-error.ts',
    'system/make-folder.ts',
    'machines/packages/image-tag.ts',
    'text/quote.ts',
  ],
  operations: ['runs/', ...belowRuns],
  runs: belowRuns,
  api: ['errors.ts', 'async/items.ts', 'text/nearest.ts', 'async/clock.ts'],
  'run-options': ['api/json.ts', 'machines/packages/', 'ssh/redact.ts', 'errors.ts'],
  output: ['run-options/', 'format/', 'api/json.ts', 'errors.ts'],
  machines: [...ssh, 'format/result.ts', 'errors.ts'],
  ssh: [
    'text/quote.ts',
    'format/result.ts',
    'format/visible.ts',
    'errors.ts',
    'system/file-error.ts',
    'async/items.ts',
    'system/make-folder.ts',
    'text/nearest.ts',
  ],
  format: ['errors.ts', 'system/file-error.ts', 'async/items.ts', 'text/nearest.ts'],
  'async/poll.ts': ['async/clock.ts'],
  'system/file-error.ts': ['errors.ts'],
  'system/local-failure.ts': ['errors.ts'],
  'text/text-input.ts': ['errors.ts'],
  'text/text-lines.ts': ['errors.ts'],
  'system/windows-program.ts': ['errors.ts'],
  'text/advice.ts': ['text/quote.ts'],
  'text/quote.ts': ['errors.ts'],
};

/** The entry of each operation that others build on: the only files of its folder that they may import. */
const entries: Readonly<Record<string, readonly string[]>> = {
  'add-node': ['options', 'procedure'],
  'migrate-queues': ['entry', 'spec'],
  'remove-node': ['procedure'],
  'rolling-restart': [
    'spec',
    'options',
    'procedure',
    'checks',
    'plan',
    'add-settings',
    'put-settings',
    'restart-record',
    'settings-plan',
  ],
  'rolling-upgrade': [
    'spec',
    'options',
    'texts',
    'procedure',
    'checks',
    'plan',
    'install',
    'keep-defaults',
    'keep-retries',
    'leftover-holds',
    'review',
  ],
  'start-cluster': ['spec'],
  'stop-cluster': ['texts', 'procedure', 'rollback', 'stop-record'],
  'upgrade-all-at-once': ['spec', 'lock'],
  'upgrade-via': ['route'],
};

/** The files that every folder may import. */
const forAll = [
  'output/answers/',
  'output/report.ts',
  'system/account.ts',
  'text/advice.ts',
  'text/first-few.ts',
  'text/hide-secrets.ts',
  'text/object-key.ts',
  'async/on-abort.ts',
  'system/local-failure.ts',
  'system/platform.ts',
  'text/quantities.ts',
  'text/remembered.ts',
  'async/side-by-side.ts',
  'text/text-input.ts',
  'text/text-lines.ts',
  'system/windows-program.ts',
  'system/windows-words.ts',
  'system/write-atomically.ts',
];

/** The files of these folders need permission even to import each other. */
const basics = ['async', 'system', 'text'];

/**
 * The places that may import each library. An unlisted library is a new dependency, which needs a reason in
 * ARCHITECTURE.md.
 */
const homes: Readonly<Record<string, readonly string[]>> = {
  ssh2: ['src/ssh/connection.ts', 'src/ssh/login.ts', 'src/ssh/one-key.ts'],
  '@oclif/core': ['src/cli/'],
  undici: ['src/api/'],
  amqplib: ['src/amqp/session.ts'],
  'wrap-ansi': ['src/watch/screen-lines.ts'],
  chalk: ['src/format/colours.ts'],
  'cli-table3': ['src/format/pretty_table.ts', 'src/format/terminal-table.ts'],
  yaml: ['src/generate/new-cluster.ts', 'src/output/writers.ts'],
  'smol-toml': ['src/config/toml.ts'],
  'modern-tar': ['src/runs/backup-files/read-archive.ts', 'src/support/tar.ts'],
  '@exodus/bytes': ['src/text/text-input.ts'],
  zod: ['src/watch/record-schema.ts'],
  'cross-spawn': ['src/system/windows-program.ts'],
};

it('folders import only the folders that they are allowed to', () => {
  const broken = [...sources].flatMap(([file, imports]) => {
    const folder = file.split('/')[1] ?? '';
    const listed = Object.entries(allowed).flatMap(([place, list]) =>
      `${file}/`.startsWith(`src/${place}/`) ? list : [],
    );
    const own = basics.includes(folder) ? [] : [`${folder}/`];
    const permitted = [...own, ...forAll, ...listed].map((place) => `src/${place}`);
    return imports
      .map(({ target }) => target)
      .filter((target) => target.startsWith('src/') && !permitted.some((place) => target.startsWith(place)))
      .map((target) => `${file} → ${target}`);
  });
  expect(broken).toEqual([]);
});

it('only errors.ts lies outside the folders', () => {
  expect([...sources.keys()].filter((file) => dirname(file) === 'src')).toEqual(['src/errors.ts']);
});

it('no two folders of code share a name', () => {
  // The folders in src/commands are words of the command line.
  const folders = new Set([...sources.keys()].map(dirname).filter((folder) => !folder.startsWith('src/commands/')));
  const namesakes = Map.groupBy(folders, (folder) => basename(folder));
  expect([...namesakes.values()].filter(({ length }) => length > 1)).toEqual([]);
});

it('no command imports another', () => {
  const broken = [...sources].flatMap(([file, imports]) =>
    imports
      .filter(({ target }) => file.startsWith('src/') && target.startsWith('src/commands/'))
      .map(({ target }) => `${file} → ${target}`),
  );
  expect(broken).toEqual([]);
});

it('an operation imports only the declared entry of another', () => {
  const operationOf = (file: string) => /^src\/operations\/([^/]+)\//.exec(file)?.[1];
  const declared = Object.entries(entries).flatMap(([name, files]) =>
    files.map((file) => `src/operations/${name}/${file}.ts`),
  );
  const broken = [...sources]
    .filter(([file]) => operationOf(file) !== undefined)
    .flatMap(([file, imports]) =>
      imports
        .filter(
          ({ target }) => ![undefined, operationOf(file)].includes(operationOf(target)) && !declared.includes(target),
        )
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

it('the files of src/cli have no import cycles, even through types and import()', () => {
  const files = [...sources].filter(([file]) => file.startsWith('src/cli/'));
  expect(circles(new Map(files.map(([file, imports]) => [file, imports.map(({ target }) => target)])))).toEqual([]);
});

it('only commands import the base of commands', () => {
  const importers = [...sources].filter(([, all]) => all.some(({ target }) => target === 'src/cli/base-command.ts'));
  const others = importers.filter(([file]) => !file.startsWith('src/commands/'));
  expect(others.map(([file]) => file)).toEqual([]);
});

it('the folders of src have no import cycles, even for types', () => {
  expect(circles(folderGraph((file) => file.split('/', 2).join('/')))).toEqual([]);
});

it('subfolders have no import cycles, with each other or with the files of their parent', () => {
  expect(circles(folderGraph((file) => dirname(file).replace(/^src\/ssh\/sudo$/, 'src/ssh')))).toEqual([]);
});

it("the filter for sudo's text has one entrance", () => {
  const isInside = (file: string) => file.startsWith('src/ssh/sudo/');
  const targets = [...sources].flatMap(([file, imports]) =>
    isInside(file) ? [] : imports.map(({ target }) => target),
  );
  expect(new Set(targets.filter(isInside))).toEqual(new Set(['src/ssh/sudo/run-past-sudo.ts']));
});

it('node tools are called through node.tool(), except for discovery, erl_call and streamed output', () => {
  const outsideBroker = [...sources.keys()].filter((file) => !file.startsWith('src/machines/broker/'));
  const importers = (wanted: string) =>
    outsideBroker.filter((file) => sources.get(file)?.some(({ target }) => target === wanted));
  // parseToolJson only parses text, so any file may import it.
  const importsRunner = (file: string) =>
    readFileSync(file, 'utf8')
      .replace(/^import \{ parseToolJson \} from .*$/m, '')
      .includes('broker/rabbitmqctl.ts');
  expect(importers('src/machines/broker/rabbitmqctl.ts').filter(importsRunner)).toEqual(['src/cluster/tool-call.ts']);
  expect(new Set(importers('src/cluster/tool-call.ts'))).toEqual(
    new Set([
      'src/cluster/broker-node.ts',
      'src/cluster/discovery.ts',
      'src/cluster/ask-node.ts',
      'src/cli/fallback/node-tool.ts',
    ]),
  );
  const addLongnames = outsideBroker.filter((file) => readFileSync(file, 'utf8').includes("'--longnames'"));
  expect(addLongnames).toEqual(['src/cluster/tool-call.ts']);
});

/** Maps each folder to the other folders that it imports. errors.ts is in no folder. */
function folderGraph(folderOf: (file: string) => string): ReadonlyMap<string, readonly string[]> {
  const isInFolder = (file: string) => /^src\/[^/]+\//.test(file);
  const folders = new Map<string, readonly string[]>();
  for (const [file, imports] of sources) {
    if (!isInFolder(file)) continue;
    const folder = folderOf(file);
    const targets = imports.map(({ target }) => target).filter(isInFolder);
    const others = targets.map(folderOf).filter((other) => other !== folder);
    folders.set(folder, [...new Set([...(folders.get(folder) ?? []), ...others])]);
  }
  return folders;
}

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
