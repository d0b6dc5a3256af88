import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { FileError } from '../errors.js';
import { fileError } from '../file-error.js';
import { makePrivateDirectory } from '../make-folder.js';
import type { RunEvent } from './event.js';
import { runDirectory } from './places.js';
import type { Plan } from './plan.js';

/** A run as recorded on this machine. */
export interface RecordedRun {
  readonly run: string;
  readonly directory: string;
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
}

/**
 * The events of a run, one JSON line each. Each is synced to disk before the action it announces starts. Only the owner
 * can read the file.
 */
export class Journal {
  readonly directory: string;
  readonly #file: number;

  /** Opens the run's journal, or creates it and saves the plan. Throws FileError. */
  constructor(state: string, run: string, plan: Plan) {
    this.directory = runDirectory(state, run);
    const journal = join(this.directory, journalFile);
    this.#file = withFileError(journal, () => {
      makePrivateDirectory(this.directory);
      if (!existsSync(join(this.directory, planFile)))
        writeAtomically(join(this.directory, planFile), JSON.stringify(plan));
      const isTorn = existsSync(journal) && !/(^|\n)$/.test(readFileSync(journal, 'utf8'));
      const file = openSync(journal, 'a', 0o600);
      // A partial line left by a crash must not corrupt the next event.
      if (isTorn) writeSync(file, '\n');
      return file;
    });
  }

  /** Throws FileError. */
  write(event: RunEvent): void {
    const hint =
      'Free up disk space or fix the file. The run has already started: continue it with the resume subcommand.';
    const append = () => {
      writeSync(this.#file, `${JSON.stringify(event)}\n`);
      fsyncSync(this.#file);
    };
    withFileError(join(this.directory, journalFile), append, hint);
  }

  close(): void {
    closeSync(this.#file);
  }
}

const planFile = 'plan.json';
const journalFile = 'journal.jsonl';

/** All runs of this machine, oldest first. */
export function recordedRuns(state: string): readonly RecordedRun[] {
  const directory = join(state, 'runs');
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((run) => existsSync(join(directory, run, planFile)))
    .map((run) => readRun(state, run))
    .toSorted((one, other) => (one.run < other.run ? -1 : 1));
}

function readRun(state: string, run: string): RecordedRun {
  const directory = runDirectory(state, run);
  const plan = JSON.parse(readFileSync(join(directory, planFile), 'utf8')) as Plan;
  const journal = join(directory, journalFile);
  const lines = existsSync(journal) ? readFileSync(journal, 'utf8').split('\n') : [];
  return { run, directory, plan, events: lines.flatMap(parseEvent) };
}

/** A crash may have truncated the last line. */
function parseEvent(line: string): RunEvent[] {
  try {
    return line === '' ? [] : [JSON.parse(line) as RunEvent];
  } catch {
    return [];
  }
}

function withFileError<T>(file: string, work: () => T, hint?: string): T {
  try {
    return work();
  } catch (cause) {
    const error = fileError(cause, file, 'write');
    if (hint === undefined || !(error instanceof FileError)) throw error;
    throw new FileError(error.message, { exitCode: error.exitCode, hint, cause });
  }
}

/** Writes a file atomically. */
function writeAtomically(file: string, text: string): void {
  const unfinished = `${file}.${process.pid}`;
  writeFileSync(unfinished, text, { mode: 0o600 });
  const written = openSync(unfinished, 'r');
  fsyncSync(written);
  closeSync(written);
  renameSync(unfinished, file);
}
