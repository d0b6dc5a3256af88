// node --import this: at the exit, writes the paths of the loaded CommonJS modules to the file named by LOADED_MODULES.

import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const { cache } = createRequire(import.meta.url);
process.once('exit', () => writeFileSync(process.env.LOADED_MODULES, Object.keys(cache).join('\n')));
