// Plain JavaScript, because `npm run demo` asks this before it installs any package.
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const onPath = (name) =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .map((directory) => join(directory, name))
    .find((file) => existsSync(file));

/** Where a user without root can get brokers: `{ conda }` or `{ server }` with the program's path, or undefined. */
export function brokerSource() {
  const conda = ['micromamba', 'mamba', 'conda'].map(onPath).find(Boolean);
  if (conda) return { conda };
  const server = onPath('rabbitmq-server');
  return server ? { server } : undefined;
}

export const whatToInstall = `The demo needs real RabbitMQ brokers, and finds no way to start any.
Put micromamba, mamba, conda or rabbitmq-server on PATH, or run the demo as root on Debian.
`;
