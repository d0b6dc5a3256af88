import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Ended, ended, start } from '../cli/run-tool.ts';

/** A name in the code of each large library. A chunk is named after any one of its modules. */
const marks = {
  amqplib: 'IllegalOperationError',
  ssh2: 'CHANNEL_OPEN_CONFIRMATION',
  undici: 'llhttp_execute',
  yaml: 'YAMLParseError',
};

export interface RecordedRun extends Ended {
  /** The large libraries that were loaded. */
  readonly libraries: readonly string[];
  /** The length of all loaded code. */
  readonly bytes: number;
}

/** Runs bin/run.js of a build, and records what it loads. */
export async function recordedRun(tool: string, argv: readonly string[]): Promise<RecordedRun> {
  using place = mkdtempDisposableSync(join(tmpdir(), 'rabbitctl-loaded-'));
  const env = { LOADED_MODULES: join(place.path, 'modules') };
  const recorder = new URL('record-modules.mjs', import.meta.url).href;
  const run = await ended(start(process.execPath, ['--import', recorder, tool, ...argv], env));
  const files = readFileSync(env.LOADED_MODULES, 'utf8').split('\n');
  const code = files.map((file) => readFileSync(file, 'utf8')).join('');
  const libraries = Object.entries(marks).flatMap(([library, mark]) => (code.includes(mark) ? library : []));
  return { ...run, libraries, bytes: code.length };
}
