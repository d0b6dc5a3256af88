// npm run build:release: every file of a release in dist/release/, with SHA256SUMS. Needs dpkg-deb.
// `-- x64`, `arm64` or `windows` builds only that executable.
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildInfo } from './build-info.mjs';
import { command } from './child.mjs';
import { buildDebianPackages } from './debian-package.mjs';
import { architectures, buildStandalone } from './standalone.mjs';

const root = dirname(import.meta.dirname);
const directory = join(root, 'dist/release');
const named = process.argv.slice(2);

const { version, commit } = buildInfo(root);
if (!/^[0-9a-f]+$/.test(commit)) {
  process.stderr.write(`A release is built from a commit, but this one is "${commit}". Use a clean git checkout.\n`);
  process.exit(1);
}

rmSync(directory, { recursive: true, force: true });
mkdirSync(directory, { recursive: true });
await command('npm', ['pack', '--loglevel', 'error', '--pack-destination', directory], { cwd: root });
copyFileSync(join(root, 'dist/bom.cdx.json'), join(directory, 'bom.cdx.json'));
const wanted = named.length > 0 ? named : architectures;
await buildDebianPackages(
  root,
  directory,
  wanted.filter((name) => name !== 'windows'),
);
if (wanted.includes('windows')) await buildStandalone(root, directory, ['windows']);

const sums = readdirSync(directory).toSorted().map(checksumLine).join('');
writeFileSync(join(directory, 'SHA256SUMS'), sums);
process.stdout.write(`${sums}built rabbitctl ${version} (${commit}) in ${directory}\n`);

/** A line that `sha256sum --check` reads. */
function checksumLine(name) {
  const bytes = readFileSync(join(directory, name));
  return `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`;
}
