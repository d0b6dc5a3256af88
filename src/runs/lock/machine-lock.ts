import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Locked } from '../../errors.ts';
import { fileError } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';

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
    for (const file of lockFiles(state, cluster, members)) {
      try {
        withClaim(file, cluster, () => acquireLockFile(file, cluster));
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

function lockFiles(state: string, cluster: string, members: readonly string[]): readonly string[] {
  const names = members.length === 0 ? [cluster] : members.toSorted().map((member) => `${cluster} ${member}`);
  return names.map((name) => join(state, 'locks', `${fileName(name)}.lock`));
}

/** Returns the id of this user's process that works on the cluster, if there is one. */
export const liveHolder = (state: string, cluster: string, members: readonly string[]): number | undefined =>
  lockFiles(state, cluster, members)
    .map(readHolder)
    .find((holder) => holder !== undefined && processStartTime(holder.pid) === holder.start)?.pid;

const stateHint = 'A run needs a place for its lock and journal. Set XDG_STATE_HOME to a writable directory.';

/** File names are limited to 255 bytes. */
function fileName(name: string): string {
  const encoded = encodeURIComponent(name);
  return encoded.length < 200 ? encoded : createHash('sha256').update(name).digest('hex');
}

const justStarted = (cluster: string): Locked =>
  new Locked(`another of your rabbitctl processes has just started working on ${cluster}`);

/**
 * Lets one process at a time inspect and write a lock file. Otherwise a second process could remove a new lock that is
 * still empty, or that has just replaced a dead one. A claim names its process in the file name, so it is never half
 * written. Of two processes that see each other's claim, the one with the higher id gives up.
 */
function withClaim(file: string, cluster: string, work: () => void): void {
  const claim = `${file}.${process.pid}-${processStartTime(process.pid)}`;
  tryWrite(claim);
  try {
    for (let round = 0; ; round++) {
      const rivals = liveClaimants(file).filter((pid) => pid !== process.pid);
      if (rivals.length === 0) break;
      if (round === 100 || rivals.some((pid) => pid < process.pid)) throw justStarted(cluster);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
    work();
  } finally {
    rmSync(claim, { force: true });
  }
}

/** Returns the ids of the processes that claim a lock file, and removes the claims of dead ones. */
function liveClaimants(file: string): readonly number[] {
  return readdirSync(dirname(file)).flatMap((name) => {
    const [, lock, pid, start] = /^(.*)\.(\d+)-(\w+)$/.exec(name) ?? [];
    if (lock !== basename(file)) return [];
    if (processStartTime(Number(pid)) === start) return [Number(pid)];
    rmSync(join(dirname(file), name), { force: true });
    return [];
  });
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
  if (!tryWrite(file)) throw justStarted(cluster);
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
