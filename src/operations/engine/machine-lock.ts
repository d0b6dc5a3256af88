import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Locked } from '../../errors.js';
import { fileError } from '../../file-error.js';
import { makePrivateDirectory } from '../../make-folder.js';

/**
 * The local part of the lock: prevents one user from starting two runs on a cluster. Uses one file per member, named
 * after both cluster and node, because neither name is unique alone.
 */
export class MachineLock {
  readonly #files: string[] = [];

  /** Locks each member, or the cluster name if the members are unknown. Throws Locked if a live process holds any of them. */
  constructor(state: string, cluster: string, members: readonly string[]) {
    const directory = join(state, 'locks');
    try {
      makePrivateDirectory(directory);
    } catch (error) {
      throw fileError(error, directory, 'write', stateHint);
    }
    // Lock in sorted order, so that one of two concurrent processes gets all files.
    for (const name of members.length === 0 ? [cluster] : members.toSorted().map((member) => `${cluster} ${member}`)) {
      const file = join(directory, `${fileName(name)}.lock`);
      try {
        acquireLockFile(file, cluster);
      } catch (error) {
        this.release();
        throw error;
      }
      this.#files.push(file);
    }
  }

  release(): void {
    for (const file of this.#files) rmSync(file, { force: true });
  }
}

const stateHint = 'A run needs a place for its lock and journal. Set XDG_STATE_HOME to a writable directory.';

/** File names are limited to 255 bytes. */
function fileName(name: string): string {
  const encoded = encodeURIComponent(name);
  return encoded.length < 200 ? encoded : createHash('sha256').update(name).digest('hex');
}

function acquireLockFile(file: string, cluster: string): void {
  if (tryWrite(file)) return;
  const holder = readHolder(file);
  if (holder !== undefined && processStartTime(holder.pid) === holder.start) {
    throw new Locked(`another rabbitctl (your process ${holder.pid}) is working on ${cluster}`, {
      hint: 'Wait for it to finish, or stop it and resume the run.',
    });
  }
  rmSync(file, { force: true });
  if (!tryWrite(file)) throw new Locked(`another of your rabbitctl processes has just started working on ${cluster}`);
}

function tryWrite(file: string): boolean {
  try {
    const text = JSON.stringify({ pid: process.pid, start: processStartTime(process.pid) });
    writeFileSync(file, text, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw fileError(error, file, 'write', stateHint);
  }
}

function readHolder(file: string): { pid: number; start: string } | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as { pid: number; start: string };
  } catch {
    // The file was removed meanwhile, or its writer died before filling it.
    return undefined;
  }
}

/** Returns the process start time on Linux, to detect reused ids. Elsewhere returns only whether the process is alive. */
function processStartTime(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /s, '').split(' ')[19] ?? '';
  } catch {
    try {
      process.kill(pid, 0);
      return 'alive';
    } catch {
      return 'gone';
    }
  }
}
