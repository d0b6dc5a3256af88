import { execFile, spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import type { OutStream } from '../../format/outlet.ts';
import { printedWidth } from '../../format/prose.ts';
import { isWindows } from '../../system/platform.ts';
import { type CliProcess, overrideProcess } from './process.ts';

/**
 * Runs `work` on a terminal, and shows its output in a pager if it is longer than the screen. The pager starts after
 * `work` has ended, so a slow reader holds no connection open and causes no timeout.
 */
export async function withPager(proc: CliProcess, work: (proc: CliProcess) => Promise<number>): Promise<number> {
  const { env, stdout, stderr, signal } = proc;
  const pager = env.RABBITCTL_PAGER?.trim() || env.PAGER?.trim() || 'less';
  if (pager === 'cat' || env.CI || !env.TERM || env.TERM === 'dumb' || !(await wasTypedAtPrompt())) return work(proc);
  const output = new Overflow(stdout);
  const streams = {
    stdout: withWrite(
      stdout,
      (chunk, done) => output.write(chunk, done),
      (parts) => output.hold(parts),
    ),
    stderr: withWrite(stderr, (chunk, done) => {
      // A pager would hide an error or a question that follows the rows.
      output.release();
      return stderr.write(chunk, done);
    }),
  };
  let paged = false;
  try {
    const code = await work(overrideProcess(proc, streams));
    paged = output.isHeld && !signal.aborted && (await runPager(pager, output.whole(), env));
    return code;
  } finally {
    if (!paged) output.release();
  }
}

const maxHeldBytes = 64 * 1024 * 1024;

/** Passes output on while it fits the screen, and holds back the rest. */
class Overflow {
  readonly #shown: Buffer[] = [];
  readonly #held: Iterable<Buffer | string>[] = [];
  #heldBytes = 0;
  #released = false;

  readonly terminal: OutStream;

  constructor(terminal: OutStream) {
    this.terminal = terminal;
  }

  get isHeld(): boolean {
    return this.#held.length > 0;
  }

  *whole(): Generator<Buffer | string> {
    yield* this.#shown;
    for (const parts of this.#held) yield* parts;
  }

  /** Keeps text without drawing it, if its first part already overflows the screen. */
  hold(parts: Iterable<string>): boolean {
    const [first = ''] = parts;
    if (this.#released || (!this.isHeld && this.#fits(Buffer.from(first)))) return false;
    this.#held.push(parts);
    return true;
  }

  write(...[chunk, done]: Parameters<OutStream['write']>): boolean {
    if (this.#released) return this.terminal.write(chunk, done);
    const bytes = Buffer.from(chunk);
    if (!this.isHeld && this.#fits(bytes)) {
      this.#shown.push(bytes);
      return this.terminal.write(chunk, done);
    }
    this.#held.push([bytes]);
    this.#heldBytes += bytes.length;
    if (this.#heldBytes > maxHeldBytes) this.release();
    done?.();
    return true;
  }

  /** If output is held, prints it and holds nothing from now on. */
  release(): void {
    this.#released ||= this.isHeld;
    for (const parts of this.#held.splice(0)) for (const part of parts) this.terminal.write(part);
  }

  #fits(bytes: Buffer): boolean {
    const [columns, rows] = [this.terminal.columns || 80, this.terminal.rows || 24];
    const lines = `${Buffer.concat([...this.#shown, bytes])}`.split('\n', rows + 1);
    return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(printedWidth(line) / columns)), 0) <= rows;
  }
}

const withWrite = (terminal: OutStream, write: OutStream['write'], hold?: OutStream['hold']): OutStream => ({
  isTTY: true,
  columns: terminal.columns ?? 0,
  rows: terminal.rows ?? 0,
  get destroyed() {
    return terminal.destroyed;
  },
  on: terminal.on.bind(terminal),
  write,
  hold,
});

/** Resolves to false if the pager is missing or fails, so that the caller prints the text. */
async function runPager(pager: string, text: Iterable<Buffer | string>, env: CliProcess['env']): Promise<boolean> {
  // By convention, PAGER is a line for the shell. The options make less show colours and leave the text on the screen.
  const child = spawn('/bin/sh', ['-c', `exec env ${pager}`], {
    env: { LESSCHARSET: 'utf-8', ...env, LESS: `-R ${env.LESS || '-FX'}` },
    // A machine without less is not worth a message; a mistake in PAGER is.
    stdio: ['pipe', 'inherit', pager === 'less' ? 'ignore' : 'inherit'],
  });
  let interrupted = false;
  // The pager handles Ctrl-C. If rabbitctl exited first, the shell and the pager would share the keyboard.
  const onInterrupt = () => {
    interrupted = true;
  };
  const onTerminate = () => {
    interrupted = true;
    child.kill();
  };
  process.on('SIGINT', onInterrupt).on('SIGTERM', onTerminate);
  // The user may quit before the pager has read everything.
  const source = Readable.from(text, { highWaterMark: 1 });
  child.stdin.on('error', () => {});
  source.pipe(child.stdin);
  const succeeded = await new Promise<boolean>((resolve) => {
    child.once('error', () => resolve(false)).once('exit', (code) => resolve(code === 0));
  });
  source.destroy();
  process.off('SIGINT', onInterrupt).off('SIGTERM', onTerminate);
  return succeeded || interrupted;
}

/**
 * True if an interactive shell started this process as its foreground job. A terminal alone proves nothing: scripts,
 * `ssh -t` and `docker run -t` have one, too, and no user who would close the pager.
 */
async function wasTypedAtPrompt(): Promise<boolean> {
  if (isWindows) return false;
  try {
    const { foregroundGroup, parentArgv } = await (process.platform === 'linux' ? jobFromProc() : jobFromPs());
    return foregroundGroup === process.pid && isInteractiveShell(parentArgv);
  } catch {
    // The parent is hidden or gone, as for the first process of a container.
    return false;
  }
}

/** True for the command line of a shell that has neither a script nor a command to run. */
export function isInteractiveShell([program = '', ...words]: readonly string[]): boolean {
  const isShell = /(^-?|\/)((ba|da|a|z|k|mk|c|tc|fi|pw)?sh|nu)$/.test(program);
  const isOption = (word: string, at: number) =>
    /^(-[ilf]+|--(login|interactive|posix|no[a-z-]+|rcfile|init-file))$/.test(word) ||
    ['--rcfile', '--init-file'].includes(words[at - 1] ?? '');
  return isShell && words.every(isOption);
}

interface Job {
  /** The process group that owns the terminal. */
  readonly foregroundGroup: number;
  readonly parentArgv: readonly string[];
}

async function jobFromProc(): Promise<Job> {
  const stat = await readFile('/proc/self/stat', 'utf8');
  const parent = await readFile(`/proc/${process.ppid}/cmdline`, 'utf8');
  // After the program's name: state, ppid, pgrp, session, tty_nr, tpgid.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { foregroundGroup: Number(fields[5]), parentArgv: parent.split('\0').filter(Boolean) };
}

async function jobFromPs(): Promise<Job> {
  const argv = ['-o', 'tpgid=', '-o', 'args=', '-p', String(process.ppid)];
  const { stdout } = await promisify(execFile)('ps', argv, { timeout: 2000 });
  const [group, ...parentArgv] = stdout.trim().split(/\s+/);
  return { foregroundGroup: Number(group), parentArgv };
}
