'use strict';
const { readdirSync, readFileSync } = require('node:fs');
const { registerHooks } = require('node:module');
const { pathToFileURL } = require('node:url');

/**
 * Reads all chunks, and lets Node take them from memory from now on. To require them all would be much slower, and would
 * start ssh2's WebAssembly, which `ulimit -v` may not allow.
 */
function loadAllCode() {
  const code = pathToFileURL(`${__dirname}/../dist/code/`);
  const sources = new Map(readdirSync(code).map((name) => [code + name, readFileSync(new URL(name, code), 'utf8')]));
  const inMemory = (url) =>
    sources.has(url) && { url, source: sources.get(url), format: 'commonjs', shortCircuit: true };
  registerHooks({
    resolve: (name, context, next) => inMemory(name.replace(/^\.\//, () => code.href)) || next(name, context),
    load: (url, context, next) => inMemory(url) || next(url, context),
  });
}

module.exports = { loadAllCode };
