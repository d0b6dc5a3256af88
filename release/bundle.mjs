import { readdirSync, readFileSync } from 'node:fs';
import { build } from 'esbuild';

/**
 * Bundles `entry`, a TypeScript text that may import `./src/…`, into the CommonJS file `outfile`. A module behind `import()`
 * still runs only on demand. `beside` names libraries that the bundle loads from `./NAME.cjs`. Resolves to the bundled files.
 */
export async function bundle(root, { entry, outfile, info, beside = [] }) {
  const { metafile } = await build({
    stdin: { contents: entry, resolveDir: root, sourcefile: 'entry.ts', loader: 'ts' },
    absWorkingDir: root,
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20',
    format: 'cjs',
    minify: true,
    // Node prints the whole source line of an uncaught error.
    lineLimit: 500,
    // Errors take their names from their classes.
    keepNames: true,
    // licences.txt has the full texts.
    legalComments: 'none',
    define: {
      RABBITCTL_BUILD: JSON.stringify(info),
      RABBITCTL_SCRIPTS: JSON.stringify(scriptsOf(root)),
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
    plugins: beside.map(loadedFromBeside),
    metafile: true,
    logLevel: 'error',
  });
  // esbuild also reads files of which it keeps nothing.
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  return inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([file]) => file);
}

/** The programs for the nodes, by their path below src/ (src/ssh/script.ts). */
function scriptsOf(root) {
  const paths = readdirSync(`${root}/src`, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(sh|awk|py|pl|erl)$/.test(path))
    .sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(`${root}/src/${path}`, 'utf8')]));
}

const loadedFromBeside = (library) => ({
  name: library,
  setup: ({ onResolve }) =>
    onResolve({ filter: new RegExp(`^${library}$`) }, () => ({ path: `./${library}.cjs`, external: true })),
});
