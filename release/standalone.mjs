// npm run build:standalone: dist/rabbitctl-linux-x64, -linux-arm64 and -windows-x64.exe. They need neither Node nor Erlang.
// Rolldown bundles first, because bun replaces an import of undici by its own incomplete version. `-- x64`, `arm64` or `windows` builds only one.
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { buildInfo } from './build-info.mjs';
import { bunRuntime } from './bun-runtime.mjs';
import { bundle } from './bundle.mjs';
import { command } from './child.mjs';
import { entryOf } from './entry.mjs';
import { licencesOf } from './licences.mjs';

/** In the order in which they are built when none is named. */
export const architectures = ['x64', 'arm64', 'windows'];

/** Builds `directory`/rabbitctl-SYSTEM-ARCHITECTURE and licences.txt of the sources at `root`; resolves to the executables' paths. */
export async function buildStandalone(root, directory, wanted = architectures) {
  const work = mkdtempSync(join(tmpdir(), 'rabbitctl-standalone-'));
  try {
    const info = buildInfo(root);
    const entry = `${await entryOf(root, info)}run();`;
    const files = await bundle(root, { entry, outfile: join(work, 'rabbitctl.cjs'), info });
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'licences.txt'), licencesOf(root, files));
    const paths = [];
    for (const architecture of wanted) paths.push(await compile(root, work, directory, architecture));
    return paths;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function compile(root, work, directory, architecture) {
  const target = architecture === 'windows' ? 'windows-x64' : `linux-${architecture}`;
  const name = `rabbitctl-${target}${architecture === 'windows' ? '.exe' : ''}`;
  const argv = [
    'build',
    'rabbitctl.cjs',
    '--compile',
    '--bytecode',
    '--format=cjs',
    `--target=bun-${target}`,
    // Raises the JIT thresholds tenfold: a short command ends before compiling pays off.
    '--compile-jit-policy=10',
  ];
  // The executable must ignore .env and bunfig.toml in the working directory.
  const quiet = ['--no-compile-autoload-dotenv', '--no-compile-autoload-bunfig'];
  const runtime = `--compile-executable-path=${await bunRuntime(root, architecture)}`;
  await command(`${root}/node_modules/.bin/bun`, [...argv, ...quiet, runtime, '--outfile', name], {
    cwd: work,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const path = join(directory, name);
  // The old one may be running.
  rmSync(path, { force: true });
  copyFileSync(join(work, name), path);
  return path;
}

if (import.meta.main) {
  const root = dirname(import.meta.dirname);
  const named = process.argv.slice(2);
  const built = await buildStandalone(root, `${root}/dist`, named.length > 0 ? named : architectures);
  for (const path of built) process.stdout.write(`built ${resolve(path)}\n`);
}
