import { isatty } from 'node:tty';
import type { Config } from '@oclif/core';
import { fileError } from '../file-error.js';
import { foldFor } from '../format/prose.js';
import { main } from './main.js';
import { type CliProcess, invokedTool, programPath } from './process.js';

/** Runs `main` in this process: handles signals, closed pipes and the exit code. process.exit would cut piped output. */
export async function start(config: Config): Promise<void> {
  const outputError = catchWriteErrors();
  if (invokedTool() !== undefined && process.env.RABBITCTL_ASKS !== undefined) return refuseRecursion();
  const interruption = new AbortController();
  const onSignal = () => interruption.abort();
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  process.env.RABBITCTL_PROGRAM = programPath();
  foldFor(process.stdout);
  const words = process.argv.slice(2);
  const { proc, closeStdin } = wrapProcess(interruption.signal);
  process.exitCode = await main(words, config, proc);
  // Printing a result reports a full disk itself; printing help does not.
  const error = await outputError();
  if (error !== undefined && process.exitCode === 0) {
    const { reportFailure } = await import('./failure.js');
    process.exitCode = await reportFailure(fileError(error, 'the output', 'write'), undefined, proc, words);
  }
  closeStdin();
  process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  if (words[0] === '__complete') endCompletion();
}

/** Keeps failed writes from crashing the process. The returned function resolves to the error of stdout, if it had one. */
function catchWriteErrors(): () => Promise<Error | undefined> {
  let failure: Error | undefined;
  process.stderr.on('error', () => {});
  // @oclif/core adds a listener that throws every error but EPIPE.
  process.stdout.removeAllListeners('error');
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A reader that closes the pipe early (`| head -1`) is not an error.
    if (error.code !== 'EPIPE' && error.code !== 'ECONNRESET') failure ??= error;
  });
  // A stream emits its error in the next turn of the event loop.
  return () => new Promise((resolve) => setImmediate(() => resolve(failure)));
}

/** stdin opens on first use. It must then be closed, or a pipe that its writer keeps open keeps the process alive. */
function wrapProcess(signal: AbortSignal): { readonly proc: CliProcess; closeStdin(): void } {
  let stdin: CliProcess['stdin'] | undefined;
  const proc: CliProcess = {
    env: process.env,
    get stdin() {
      stdin ??= process.stdin;
      return stdin;
    },
    stdinIsTerminal: isatty(0),
    stdout: process.stdout,
    stderr: process.stderr,
    signal,
  };
  return { proc, closeStdin: () => stdin?.destroy() };
}

/** A pending DNS lookup would hold the shell's prompt for seconds, and even process.exit waits for it. */
function endCompletion(): void {
  const hasPendingLookup = process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap');
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), hasPendingLookup ? 0 : 100).unref();
}

/** rabbitctl called a node tool that is a link to rabbitctl. The line is the one that ssh/tool-script.ts prints for a missing tool. */
function refuseRecursion(): void {
  process.stderr.write('rabbitctl-cannot: rabbitmq-missing\n');
  process.exitCode = 69;
}
