// Which programs this machine has. Plain JavaScript, because `npm run demo` asks before it installs any package.
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const onPath = (name) =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((directory) => [join(directory, name), join(directory, `${name}.exe`)])
    .find((file) => existsSync(file));

/** The reason to skip a test that runs these programs, such as `has no openssl`; undefined if all are on PATH. */
export function lacks(...programs) {
  const missing = programs.find((name) => !onPath(name));
  return missing && `has no ${missing}`;
}

/** Where a user without root can get brokers: `{ conda }`, `{ server }` or `{ apt }` with the program's path, or undefined. */
export function brokerSource() {
  if (process.platform === 'win32') return undefined;
  const conda = ['micromamba', 'mamba', 'conda'].map(onPath).find(Boolean);
  if (conda) return { conda };
  const server = onPath('rabbitmq-server');
  if (server) return { server };
  const apt = existsSync('/etc/debian_version') && onPath('apt-get');
  return apt ? { apt } : undefined;
}

const installCommands = {
  brew: 'brew install micromamba',
  dnf: 'sudo dnf install rabbitmq-server',
  pacman: 'sudo pacman -S rabbitmq',
};

/** What to type on a machine for which `brokerSource` finds nothing. */
export function whatToInstall() {
  const problem = 'This machine has no RabbitMQ for the demo and for the tests on real nodes.';
  if (process.platform === 'win32') return `${problem} Run them in WSL:\n  wsl --install\n`;
  const manager = Object.keys(installCommands).find(onPath);
  if (manager === undefined) {
    const inDebian = `docker run --rm -v "$PWD:/src:ro" node:26 sh -c 'cp -r /src /demo && cd /demo && npm ci && npm run demo'`;
    return `${problem} Put micromamba or rabbitmq-server on PATH, or type:\n  ${inDebian}\n`;
  }
  const line = installCommands[manager];
  return `${problem} Type this, and try again:\n  ${process.getuid() === 0 ? line.replace('sudo ', '') : line}\n`;
}
