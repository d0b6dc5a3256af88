import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from './lock.ts';

/** Fills a directory once, in one process. The directory gets its final name only when it is complete. */
export function makeOnce(directory: string, make: (unfinished: string) => Promise<void>): Promise<void> {
  return withLock(`${directory}.lock`, async () => {
    if (existsSync(directory)) return;
    const unfinished = `${directory}.unfinished`;
    rmSync(unfinished, { recursive: true, force: true });
    mkdirSync(unfinished, { recursive: true, mode: 0o755 });
    await make(unfinished);
    renameSync(unfinished, directory);
  });
}

/** The paths of the .deb files in a directory. */
export function packagesIn(directory: string): readonly string[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.deb'))
    .map((name) => join(directory, name));
}
