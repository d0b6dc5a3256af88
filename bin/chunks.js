'use strict';
const { readFileSync } = require('node:fs');
const { basename, join, sep } = require('node:path');
const { cachingCompiler } = require('./compile-cache.js');

const file = join(__dirname, '../dist/rabbitctl.chunks');

/**
 * Returns the exports of the program that release/chunks.mjs has built. Compiles a chunk when it is first required.
 * All code is read at the start, so that an update or a removal of the package cannot affect a running command.
 */
function loadProgram(cacheDirectory) {
  const chunks = readChunks();
  const compile = cachingCompiler(cacheDirectory);
  const modules = new Map();
  const load = (name) => {
    if (!chunks.has(name)) return require(name);
    if (modules.has(name)) return modules.get(name).exports;
    const loaded = { exports: {} };
    modules.set(name, loaded);
    try {
      const base = basename(name);
      // With `join` for each chunk, V8 optimises that function, which costs more than it saves.
      const run = compile(base, chunks.get(name), file + sep + base).runInThisContext();
      run.call(loaded.exports, loaded.exports, load, loaded);
    } catch (error) {
      modules.delete(name);
      throw error;
    }
    return loaded.exports;
  };
  return load('./main.cjs');
}

/** Maps the name of each chunk to its code. */
function readChunks() {
  const bytes = readFileSync(file);
  const chunks = new Map();
  let end = bytes.indexOf('\n') + 1;
  for (const [name, length] of end === 0 ? [] : JSON.parse(bytes.toString('utf8', 0, end))) {
    chunks.set(name, bytes.subarray(end, end + length));
    end += length;
  }
  if (chunks.size === 0 || end !== bytes.length) throw new Error(`${file} is incomplete. Install rabbitctl again.`);
  return chunks;
}

module.exports = { loadProgram };
