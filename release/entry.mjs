// The text of what is bundled, made of the files in src/commands.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundle } from './bundle.mjs';

/** `list_queues`, `plugins/list`: the files of all commands, sorted by the commands' names. */
const commandFiles = (root) =>
  readdirSync(`${root}/src/commands`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.replace(/\.ts$/, ''))
    .sort((one, other) => (nameOf(one) < nameOf(other) ? -1 : 1));

const nameOf = (file) => file.replace('/', ' ');

/** Resolves to what the bundle knows of each command without running its part: `CommandSummary[]`. */
export async function summariesOf(root, info) {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-summaries-'));
  try {
    const lines = commandFiles(root).map(
      (file) => `summaryOf('${nameOf(file)}', require('./src/commands/${file}.ts').default.definition)`,
    );
    const entry = `import { summaryOf } from './src/cli/summary.js';\nexport const summaries = [${lines.join(',\n')}];`;
    await bundle(root, { entry, outfile: join(directory, 'summaries.cjs'), info });
    return createRequire(import.meta.url)(join(directory, 'summaries.cjs')).summaries;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Resolves to the TypeScript text of the bundle's entry point. It exports `run`, which starts the program. */
export async function entryOf(root, info) {
  const commands = await summariesOf(root, info);
  const loaders = commandFiles(root).map((file) => `'${nameOf(file)}': () => require('./src/commands/${file}.ts')`);
  return `import { tableOf } from './src/cli/manifest.ts';
import { start } from './src/cli/start.ts';
export { main } from './src/cli/main.ts';
const loaders = { ${loaders.join(', ')} };
const manifest = { version: '${info.version}', names: Object.keys(loaders), summaries: () => ${JSON.stringify(commands)} };
export const table = tableOf(manifest, (name) => loaders[name]());
export const run = () => start(table);
`;
}
