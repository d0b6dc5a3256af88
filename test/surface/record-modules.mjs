// node --import this: appends the length and name of everything that Node compiled as CommonJS to the file named by LOADED_MODULES.

import { appendFileSync } from 'node:fs';
import Module from 'node:module';
import { basename } from 'node:path';

const compile = Module.prototype._compile;
Module.prototype._compile = function (code, path, ...rest) {
  appendFileSync(process.env.LOADED_MODULES, `${code.length} ${basename(path)}\n`);
  return compile.call(this, code, path, ...rest);
};
