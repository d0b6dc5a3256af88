import { realpathSync } from 'node:fs';

/** Returns the real path of this program: the npm package's script or the executable. */
export function programPath({ argv, execPath, versions }: NodeJS.Process = process): string {
  // Bun gets execPath from the kernel, with links already resolved.
  return versions.bun === undefined ? realpathSync(argv[1] ?? execPath) : execPath;
}
