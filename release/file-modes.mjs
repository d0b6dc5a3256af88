// Gives packed files their modes from git. npm would keep the modes that the umask gave this checkout.
import { chmodSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

const root = dirname(import.meta.dirname);
const { files } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8'));
// The others are packed whatever `files` says.
for (const name of [...files, 'package.json', 'README.md', 'LICENSE']) {
  if (existsSync(join(root, name))) setModes(join(root, name));
}

function setModes(path) {
  const found = statSync(path);
  if (!found.isDirectory()) return chmodSync(path, (found.mode & 0o100) === 0 ? 0o644 : 0o755);
  for (const name of readdirSync(path)) setModes(join(path, name));
}
