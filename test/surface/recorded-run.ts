import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Ended, ended, start } from '../cli/run-tool.ts';

export interface RecordedRun extends Ended {
  /** The chunks that were loaded. */
  readonly files: readonly string[];
  /** Those of them that V8 took from the compile cache. */
  readonly cached: readonly string[];
  /** The length of their code. */
  readonly bytes: number;
}

/** Runs bin/run.js of a build, and records what it compiles. */
export async function recordedRun(
  tool: string,
  argv: readonly string[],
  input = '',
  variables = {},
): Promise<RecordedRun> {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-loaded-'));
  const env = { ...variables, LOADED_MODULES: join(place, 'modules') };
  const recorder = pathToFileURL(join(import.meta.dirname, 'record-modules.mjs')).href;
  const run = await ended(start(process.execPath, ['--import', recorder, tool, ...argv], env), input);
  const compiled = [...readFileSync(env.LOADED_MODULES, 'utf8').matchAll(/^(\d+) (\w+) (.*)$/gm)];
  rmSync(place, { recursive: true });
  const bytes = compiled.reduce((sum, [, length]) => sum + Number(length), 0);
  const namesOf = (lines: typeof compiled) => lines.map(([, , , name = '']) => name);
  const cached = namesOf(compiled.filter(([, , origin]) => origin === 'cached'));
  return { ...run, files: namesOf(compiled), cached, bytes };
}
