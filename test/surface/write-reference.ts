import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createCommandTable } from '../../src/cli/parsing/command-table.ts';
import { sourceConfig } from '../helpers/sources.ts';
import { parityText } from './parity-text.ts';
import { referencePages } from './reference-text.ts';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
await rm(`${root}/docs/reference`, { recursive: true, force: true });
await mkdir(`${root}/docs/reference`);
for (const [name, text] of await referencePages(createCommandTable(await sourceConfig()))) {
  await writeFile(`${root}/docs/reference/${name}`, text);
}
await writeFile(`${root}/test/parity/parity.md`, parityText());
