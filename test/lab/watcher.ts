import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

/**
 * Cleans up a lab or local brokers when this process ends, even if it is killed. A second process, `main.ts watch …`,
 * holds the other end of a pipe and cleans up when the pipe closes. The returned function closes the pipe early.
 */
export function endWithThisProcess(...what: readonly string[]): () => void {
  const [program, ...main] = labProgram('main.ts');
  const watcher = spawn(program, [...main, 'watch', ...what], {
    stdio: ['pipe', 'ignore', 'ignore'],
    // Ctrl-C goes to the terminal's whole process group and must not end the watcher.
    detached: true,
  });
  const { stdin } = watcher;
  watcher.unref();
  if ('unref' in stdin && typeof stdin.unref === 'function') stdin.unref();
  return () => stdin.end();
}

/** The command line that runs one of the programs in this folder. */
export function labProgram(file: string): [string, ...string[]] {
  return [process.execPath, fileURLToPath(new URL(file, import.meta.url))];
}

/** Runs in the watcher: waits until the parent process has ended or closed the pipe. */
export async function processToEnd(pipe: Readable): Promise<void> {
  pipe.resume();
  await once(pipe, 'end');
}
