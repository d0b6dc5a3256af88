import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { differences } from '../parity/differences.ts';
import type { Row } from '../parity/row.ts';
import { commands } from './snapshot.ts';

const folder = fileURLToPath(new URL('../parity/rows', import.meta.url));
const files = await Promise.all(
  readdirSync(folder).map((file) => import(`${folder}/${file}`) as Promise<Record<string, readonly Row[]>>),
);
const rows = files.flatMap((exported) => Object.values(exported).flat());

it('there are at most 20 deliberate differences', () => {
  expect(differences.length).toBeLessThanOrEqual(20);
});

it('each difference refers to a parity row', () => {
  const compared = new Set(rows.map(({ argv }) => String(argv)));
  const listed = differences.flatMap((difference) => difference.rows.map(String));
  expect(listed.filter((argv) => !compared.has(argv))).toEqual([]);
});

it('every command of a real tool has rows', () => {
  const words = new Set(rows.flatMap(({ argv }) => argv));
  const names = commands.filter(({ definition }) => definition.tool !== undefined).map(({ name }) => name);
  expect(names.filter((name) => !words.has(name.split(' ').at(-1) ?? name))).toEqual([]);
});
