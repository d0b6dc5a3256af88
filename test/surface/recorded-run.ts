import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Ended, ended, start } from '../cli/run-tool.js';

export interface RecordedRun extends Ended {
  /** The files and chunks that Node compiled. */
  readonly files: readonly string[];
  /** The length of their code. */
  readonly bytes: number;
}

/** Runs bin/run.js of a build, and records what it compiles. */
export async function recordedRun(tool: string, argv: readonly string[], input = ''): Promise<RecordedRun> {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-loaded-'));
  const env = { LOADED_MODULES: join(place, 'modules') };
  const recorder = pathToFileURL(join(import.meta.dirname, 'record-modules.mjs')).href;
  const run = await ended(start(process.execPath, ['--import', recorder, tool, ...argv], env), input);
  const compiled = [...readFileSync(env.LOADED_MODULES, 'utf8').matchAll(/^(\d+) (.*)$/gm)];
  rmSync(place, { recursive: true });
  const bytes = compiled.reduce((sum, [, length]) => sum + Number(length), 0);
  return { ...run, files: compiled.map(([, , name = '']) => name), bytes };
}
