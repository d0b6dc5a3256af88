import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const page = readFileSync(join(import.meta.dirname, '../../docs/ssh.md'), 'utf8');

/** The sudoers lines of docs/ssh.md, by the name of their code block. */
export const sudoersLines = new Map(
  [...page.matchAll(/^```sudoers (\S+)\n(.*)\n```$/gm)].map(([, name = '', line = '']) => [name, line]),
);
