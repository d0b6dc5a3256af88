import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { programPath } from './own-program.js';

/** Returns where to open a guide: a URL unchanged, the path of an installed rabbitctl page, or else the page's name. */
export function locateGuide(guide: string, proc: NodeJS.Process = process): string {
  if (guide.startsWith('https:')) return guide;
  const installed = dirname(dirname(programPath(proc)));
  // The executable ships in the Debian package or alone; the script ships with its folder.
  const path = proc.versions.bun === undefined ? join(installed, guide) : join(installed, 'share/doc/rabbitctl', guide);
  return existsSync(path) ? path : `${guide} in rabbitctl's sources`;
}
