// npm run man: writes dist/man/*.1 from the declarations. Run it after `npm run build`, which recreates dist/.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createCommandTable } from '../../src/cli/parsing/command-table.ts';
import { sourceConfig } from '../helpers/sources.ts';
import { manPages } from './man-pages.ts';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const pages = await manPages(createCommandTable(await sourceConfig()));
await rm(`${root}/dist/man`, { recursive: true, force: true });
await mkdir(`${root}/dist/man`, { recursive: true });
for (const [name, roff] of pages) await writeFile(`${root}/dist/man/${name}`, roff);
process.stdout.write(`wrote ${pages.size} manual pages\n`);
