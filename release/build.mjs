// npm run build: bundles src/ into dist/, which bin/run.js runs. `npm run check` checks the types.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { billOfMaterials } from './bill-of-materials.mjs';
import { buildInfo } from './build-info.mjs';
import { chunksOf, packed } from './chunks.mjs';
import { entryOf } from './entry.mjs';
import { licencesOf } from './licences.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = `${root}/dist`;
// npm packs files with the modes that they have, and builds after file-modes.mjs has run.
process.umask(0o022);
mkdirSync(dist, { recursive: true });

const info = buildInfo(root);
const { chunks, files } = await chunksOf(root, await entryOf(root, info), info);
writeFileSync(`${dist}/rabbitctl.chunks`, packed(chunks));
writeFileSync(`${dist}/licences.txt`, licencesOf(root, files));
writeFileSync(`${dist}/bom.cdx.json`, billOfMaterials(root, files));
writeFileSync(`${dist}/build.json`, `${JSON.stringify(info)}\n`);
