import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Locked } from '../errors.js';
import { fileError } from '../file-error.js';
import { makeFolder } from '../make-folder.js';

/**
 * This machine's side of the lock: it keeps one user from two runs on one cluster. A file for each member by its cluster's
 * name: clusters may have the same name, and nodes of two clusters may, too.
 */
export class MachineLock {
  readonly #files: string[] = [];

  /** By its members, or by the cluster's name where they are not known. Throws Locked while the process that has one of them lives. */
  constructor(state: string, cluster: string, members: readonly string[]) {
    const directory = join(state, 'locks');
    makeFolder(directory);
    // In one order, so that of two processes that begin at once one gets them all.
    for (const name of members.length === 0 ? [cluster] : members.toSorted().map((member) => `${cluster} ${member}`)) {
      const file = join(directory, `${fileName(name)}.lock`);
      try {
        take(file, cluster);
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

/** File systems take 255 bytes. */
function fileName(name: string): string {
  const encoded = encodeURIComponent(name);
  return encoded.length < 200 ? encoded : createHash('sha256').update(name).digest('hex');
}

function take(file: string, cluster: string): void {
  if (tryWrite(file)) return;
  const holder = readHolder(file);
  if (holder !== undefined && startOf(holder.pid) === holder.start) {
    throw new Locked(`another rabbitctl of yours (process ${holder.pid}) works on ${cluster}`, {
      hint: 'Wait for it, or end it and resume.',
    });
  }
  rmSync(file, { force: true });
  if (!tryWrite(file)) throw new Locked(`another rabbitctl of yours has just begun to work on ${cluster}`);
}

function tryWrite(file: string): boolean {
  try {
    const text = JSON.stringify({ pid: process.pid, start: startOf(process.pid) });
    writeFileSync(file, text, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw fileError(error, file, 'write');
  }
}

function readHolder(file: string): { pid: number; start: string } | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as { pid: number; start: string };
  } catch {
    // Gone meanwhile, or its writer died at once.
    return undefined;
  }
}

/** Tells a process from a later one with the same id: on Linux when it started; elsewhere only that it lives. */
function startOf(pid: number): string {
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
