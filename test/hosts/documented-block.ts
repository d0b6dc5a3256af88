import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../surface/source-imports.ts';

/** Returns the code block of a page in docs/ that contains `text`. Throws if there is none. */
export function documentedBlock(page: string, text: string): string {
  const blocks = [...readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^```\w+\n(.*?)^```/gms)];
  const block = blocks.map(([, code = '']) => code).find((code) => code.includes(text));
  if (block === undefined) throw new Error(`docs/${page} has no code block with "${text}"`);
  return block;
}
