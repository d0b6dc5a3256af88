import { basename } from 'node:path';
import { build, transform } from 'esbuild';
import { bundledFiles, bundleOptions } from './bundle.mjs';

/** The CommonJS libraries that load on demand. Each is one chunk, built from its file in release/libraries/. */
const libraries = ['amqplib', 'ssh2', 'undici', 'yaml'];

const defaultHome = 'src/cli/default-home.ts';

/**
 * Splits the program at every `import()`, because Node parses a whole file before it runs it. Resolves to the bundled
 * `files`, and to `chunks`: pairs of a name and CommonJS code. `./main.cjs` has the exports of `entry`.
 */
export async function chunksOf(root, entry, info) {
  const parts = await Promise.all([
    splitProgram(root, entry, info),
    ...libraries.map((name) => bundleLibrary(root, name, info)),
  ]);
  return { chunks: parts.flatMap(({ chunks }) => chunks), files: parts.flatMap(({ files }) => files) };
}

/** Returns the file that bin/chunks.js reads: a line of JSON with each chunk's name and bytes, and then their code. */
export function packed(chunks) {
  const index = chunks.map(([name, code]) => [name, Buffer.byteLength(code)]);
  return `${JSON.stringify(index)}\n${chunks.map(([, code]) => code).join('')}`;
}

async function bundleLibrary(root, name, info) {
  const entry = `module.exports = require('./release/libraries/${name}.cjs');`;
  const result = await build({ ...bundleOptions(root, entry, info), write: false });
  return { chunks: [[`./${name}.cjs`, result.outputFiles[0].text]], files: bundledFiles(result) };
}

/** esbuild splits only ES modules, so a second pass converts each chunk. */
async function splitProgram(root, entry, info) {
  const options = bundleOptions(root, entry, info);
  const result = await build({
    ...options,
    ...{ format: 'esm', splitting: true, supported: {}, lineLimit: 0, outdir: 'dist', write: false },
    ...{ entryPoints: [defaultHome], entryNames: 'chunk-[hash]', chunkNames: 'chunk-[hash]' },
    plugins: libraries.map(inItsOwnChunk),
  });
  assertNoLazyCommonJs(result.metafile);
  // A hash depends on where node_modules is. With numbers, an update also replaces its entries in the compile cache.
  const names = new Map(result.outputFiles.map(({ path }, index) => [`./${basename(path)}`, `./${index}.cjs`]));
  const { target, minify, lineLimit, supported } = options;
  const toCommonJs = { target, minify, lineLimit, supported, format: 'cjs', banner: '"use strict";' };
  const chunks = await Promise.all(
    result.outputFiles.map(async ({ path, text }) => {
      const renamed = text.replace(/\.\/chunk-\w{8}\.js/g, (name) => names.get(name));
      return [names.get(`./${basename(path)}`), (await transform(renamed, toCommonJs)).code];
    }),
  );
  const outputs = Object.entries(result.metafile.outputs);
  const chunkOf = (file) => names.get(`./${basename(outputs.find(([, { entryPoint }]) => entryPoint === file)[0])}`);
  // Splitting does not keep the order of imports, and default-home.ts must run before oclif.
  const main = `require('${chunkOf(defaultHome)}');\nmodule.exports = require('${chunkOf('entry.ts')}');\n`;
  return { chunks: [['./main.cjs', main], ...chunks], files: bundledFiles(result) };
}

const inItsOwnChunk = (library) => ({
  name: library,
  setup: ({ onResolve }) =>
    onResolve({ filter: new RegExp(`^${library}$`) }, () => ({ path: `./${library}.cjs`, external: true })),
});

/** Splitting gives a CommonJS module behind `import()` only a default export, so its named exports would be undefined. */
function assertNoLazyCommonJs({ inputs, outputs }) {
  const found = Object.values(outputs).find(({ entryPoint }) => inputs[entryPoint]?.format === 'cjs');
  if (found) throw new Error(`import() loads ${found.entryPoint}, which is CommonJS: add it to \`libraries\``);
}
