// npm run build: bundles src/ into dist/, which bin/run.js runs. `npm run check` checks the types.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { billOfMaterials } from './bill-of-materials.mjs';
import { buildInfo } from './build-info.mjs';
import { bundle } from './bundle.mjs';
import { entryOf } from './entry.mjs';
import { licencesOf } from './licences.mjs';

/** Node parses a whole file before it runs it, so large libraries that not every command needs get their own files. */
const beside = ['amqplib', 'ssh2', 'undici'];

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = `${root}/dist`;
// npm packs files with the modes that they have, and builds after file-modes.mjs has run.
process.umask(0o022);
mkdirSync(dist, { recursive: true });

const info = buildInfo(root);
const files = await Promise.all([
  bundle(root, { entry: await entryOf(root, info), outfile: `${dist}/rabbitctl.cjs`, info, beside }),
  ...beside.map((name) =>
    bundle(root, {
      entry: `module.exports = require('./release/libraries/${name}.cjs');`,
      outfile: `${dist}/${name}.cjs`,
      info,
    }),
  ),
]);
writeFileSync(`${dist}/licences.txt`, licencesOf(root, files.flat()));
writeFileSync(`${dist}/bom.cdx.json`, billOfMaterials(root, files.flat()));
writeFileSync(`${dist}/build.json`, `${JSON.stringify(info)}\n`);
