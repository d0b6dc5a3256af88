import { readdirSync, readFileSync } from 'node:fs';
import { build } from 'esbuild';

/**
 * Bundles `entry`, a TypeScript text that may import `./src/…`, into the CommonJS file `outfile`. A module behind `import()`
 * still runs only on demand. Resolves to the bundled files.
 */
export async function bundle(root, { entry, outfile, info }) {
  return bundledFiles(await build({ ...bundleOptions(root, entry, info), outfile }));
}

/** Returns the files whose code is in a result of esbuild, which also reads files of which it keeps nothing. */
export function bundledFiles({ metafile }) {
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  return inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([file]) => file);
}

/** The options of esbuild that the npm package and the executable share. */
export function bundleOptions(root, entry, info) {
  return {
    stdin: { contents: entry, resolveDir: root, sourcefile: 'entry.ts', loader: 'ts' },
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    minify: true,
    // Node prints the whole source line of an uncaught error.
    lineLimit: 500,
    // Errors take their names from their classes.
    keepNames: true,
    // licences.txt has the full texts.
    legalComments: 'none',
    define: {
      // These are strings of JSON. esbuild would turn an object into a module that every other module imports.
      RABBITCTL_BUILD: JSON.stringify(JSON.stringify(info)),
      RABBITCTL_SCRIPTS: JSON.stringify(JSON.stringify(scriptsOf(root))),
      // oclif's check of the Node version reads ../package.json, which is not oclif's own beside a bundle.
      'process.env.OCLIF_DISABLE_ENGINE_WARNING': '"true"',
      // bun would replace these by the directory of the build.
      __dirname: '""',
      __filename: '""',
      'import.meta.url': '"file:///"',
    },
    // require() spares the start of Node's ES module loader.
    supported: { 'dynamic-import': false },
    // The native parts of ssh2 are optional. oclif asks for typescript only to load commands from sources.
    external: ['cpu-features', '*.node', 'typescript'],
    metafile: true,
    logLevel: 'error',
  };
}

/** The programs for the nodes, by their path below src/ (src/ssh/script.ts). */
function scriptsOf(root) {
  const paths = readdirSync(`${root}/src`, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(sh|awk|py|pl|erl)$/.test(path))
    .map((path) => path.replaceAll('\\', '/'))
    .sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(`${root}/src/${path}`, 'utf8')]));
}
