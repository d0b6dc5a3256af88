import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundle } from './bundle.mjs';

/**
 * Resolves to the TypeScript text of the bundle's entry point. Its `run` starts the program; the parity tests call `main`
 * with `builtConfig()`.
 */
export async function entryOf(root, info) {
  const { pjson, manifest } = await describeSources(root, info);
  // V8 reads JSON faster than the same object as source code.
  const json = JSON.stringify(JSON.stringify({ pjson, manifest }));
  return `import './src/cli/default-home.ts';
import { loadConfig } from './src/cli/oclif-config.ts';
import { start } from './src/cli/main.ts';
export { main } from './src/cli/main.ts';
${commandImporter(root)}
export const builtConfig = () => loadConfig({ ...JSON.parse(${json}), importCommand });
export const run = async (loadAllCode) => start(await builtConfig(), loadAllCode);
`;
}

/** Runs manifest.ts. A temporary bundle loads all commands faster than Node loads their sources. */
async function describeSources(root, info) {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-manifest-'));
  try {
    const outfile = join(directory, 'manifest.cjs');
    const entry = `export { describeProgram } from './release/manifest.ts';\nexport ${commandImporter(root)}`;
    await bundle(root, { entry, outfile, info });
    const { describeProgram, importCommand } = createRequire(import.meta.url)(outfile);
    return await describeProgram(root, importCommand);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The text of the function `importCommand`, with one `import()` for each file in src/commands. */
function commandImporter(root) {
  const cases = readdirSync(`${root}/src/commands`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.slice(0, -'.ts'.length).split(/[/\\]/))
    .map((parts) => `case '${parts.join(':')}': return import('./src/commands/${parts.join('/')}.ts');`)
    .sort();
  return `function importCommand(id) { switch (id) {\n${cases.join('\n')}\n} }`;
}
