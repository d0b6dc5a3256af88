'use strict';
const fs = require('node:fs');
const { join, sep } = require('node:path');
const vm = require('node:vm');
const { crc32 } = require('node:zlib');

const maxAge = 30 * 86_400_000;

/**
 * Returns a function that compiles a chunk to a `vm.Script`, with V8's code from `directory` if there is one. If an entry
 * was missing, the exit saves all chunks, with the functions that have run by then. Node's own cache lacks those.
 */
function cachingCompiler(directory) {
  // V8 refuses code from another version or with other flags, so these get their own entries.
  const { version, arch, execPath, execArgv, env } = process;
  const prefix =
    directory && crc32([version, arch, execPath, execArgv, env.NODE_OPTIONS, __dirname].join()).toString(16);
  const compiled = [];
  let isStale = false;
  if (directory !== undefined) process.once('exit', () => isStale && save(directory, compiled));
  return (name, source, filename) => {
    const code = `(function(exports,require,module){${source.toString()}\n})`;
    if (directory === undefined) return new vm.Script(code, { filename });
    const entry = { file: `${directory}${sep}${prefix}-${name}`, sourceSum: crc32(source) };
    const cachedData = read(entry);
    isStale ||= cachedData === undefined;
    const script = new vm.Script(code, { filename, cachedData });
    compiled.push({ ...entry, script });
    return script;
  };
}

/** V8 runs damaged code, and compares only the length of the source. So an entry begins with a checksum of both. */
function read({ file, sourceSum }) {
  try {
    const bytes = fs.readFileSync(file);
    const data = bytes.subarray(4);
    return data.length > 0 && bytes.readUInt32BE() === crc32(data, sourceSum) ? data : undefined;
  } catch {
    return undefined;
  }
}

/** Renames each entry into place, because other processes read and write it too. Then removes old entries. */
function save(directory, compiled) {
  const part = join(directory, `${process.pid}.part`);
  try {
    fs.mkdirSync(directory, { recursive: true });
    fs.accessSync(directory, fs.constants.W_OK);
    for (const { file, sourceSum, script } of compiled) {
      const entry = Buffer.concat([Buffer.alloc(4), script.createCachedData()]);
      entry.writeUInt32BE(crc32(entry.subarray(4), sourceSum));
      fs.writeFileSync(part, entry, { mode: 0o600 });
      fs.renameSync(part, file);
    }
    for (const path of fs.readdirSync(directory).map((name) => join(directory, name)))
      if (fs.lstatSync(path).mtimeMs < Date.now() - maxAge) fs.rmSync(path, { recursive: true, force: true });
  } catch {
    // The next start compiles the source, and tries again.
  }
}

/**
 * Creates and returns `$XDG_CACHE_HOME/rabbitctl/compiled`. rabbitctl runs the code in it, so /tmp would not be safe.
 * Returns undefined if another user owns a directory on that path (as with sudo) or can write to it.
 */
function cacheDirectory({ XDG_CACHE_HOME, HOME, LOCALAPPDATA }, windows = process.platform === 'win32') {
  // Windows has no modes, and keeps this folder private. `save` creates the rest.
  if (windows) return LOCALAPPDATA ? join(LOCALAPPDATA, 'rabbitctl', 'compiled') : undefined;
  let path = XDG_CACHE_HOME || HOME;
  if (!process.getuid || !path?.startsWith('/')) return undefined;
  try {
    if (!isPrivate(path)) return undefined;
    for (const name of [...(XDG_CACHE_HOME ? [] : ['.cache']), 'rabbitctl', 'compiled']) {
      path = join(path, name);
      if (!fs.existsSync(path)) fs.mkdirSync(path, { mode: 0o700 });
      if (!isPrivate(path)) return undefined;
    }
    return path;
  } catch {
    return undefined;
  }
}

function isPrivate(directory) {
  const { uid, mode } = fs.statSync(directory);
  return uid === process.getuid() && (mode & 0o022) === 0;
}

module.exports = { cacheDirectory, cachingCompiler };
