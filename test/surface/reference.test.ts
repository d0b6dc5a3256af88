import { readdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { createCommandTable } from '../../src/cli/parsing/command-table.ts';
import { sourceConfig } from '../helpers/sources.ts';
import { parityText } from './parity-text.ts';
import { referencePages } from './reference-text.ts';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const pages = await referencePages(createCommandTable(await sourceConfig()));

test('docs/reference matches the declarations (npm run docs)', async () => {
  for (const [name, text] of pages) expect(await readFile(`${root}/docs/reference/${name}`, 'utf8')).toBe(text);
  expect((await readdir(`${root}/docs/reference`)).toSorted()).toEqual([...pages.keys()].toSorted());
});

test('every linked guide exists', async () => {
  const named = [...pages.values()].flatMap((text) =>
    [...text.matchAll(/^Guide: \[.*\]\((.*)\)$/gm)].map((match) => match[1]),
  );
  expect(named.length).toBeGreaterThan(0);
  for (const file of new Set(named)) await readFile(`${root}/docs/reference/${file}`, 'utf8');
});

test('test/parity/parity.md matches the recorded run (npm run docs)', async () => {
  expect(await readFile(`${root}/test/parity/parity.md`, 'utf8')).toBe(parityText());
});
