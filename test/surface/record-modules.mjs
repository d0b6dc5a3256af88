// node --import this: appends the name of every file that require() loaded to the file named by LOADED_MODULES.

import { appendFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const { cache } = createRequire(import.meta.url);
process.on('exit', () => {
  appendFileSync(process.env.LOADED_MODULES, `${Object.keys(cache).join('\n')}\n`);
});
