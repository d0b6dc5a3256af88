import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { connect as connectTcp } from 'node:net';
import { constants } from 'node:os';
import type { Duplex } from 'node:stream';
import { ConfigError, MissingNodeTool, Unavailable } from '../errors.ts';
import { localFailure } from '../system/local-failure.ts';
import { isWindows, programFile } from '../system/platform.ts';
import { commandTooLong } from '../text/quote.ts';
import { follow, type StartedProcess } from './follow.ts';
import type { ExecOptions, Host, Output } from './host.ts';
import { killArgv } from './kill.ts';
import { CommandLimits } from './limits.ts';
import { commandName, redactedLine } from './redact.ts';
import { windowsBrokerHint } from './windows.ts';

/** This machine: programs are started directly, without a shell. */
export function localHost(debug: (line: string) => void = () => {}): Host {
  return new LocalHost(debug);
}

/** This machine as that of a node, if it runs Windows. Its ports are open, but the scripts for nodes need Linux. */
export function localWindowsBroker(): Host {
  const refusal = () =>
    new MissingNodeTool('rabbitctl cannot run programs for a node on Windows', { hint: windowsBrokerHint });
  return Object.assign(localHost(), { run: () => Promise.reject(refusal()) });
}

class LocalHost implements Host {
  readonly name = 'this machine';
  readonly #debug: (line: string) => void;

  constructor(debug: (line: string) => void) {
    this.#debug = debug;
  }

  async run(argv: readonly string[], options: ExecOptions = {}): Promise<Output> {
    this.#debug(`${this.name}: ${redactedLine(argv)}`);
    using limits = new CommandLimits(options.terminal ? withoutCtrlC(options) : options, commandName(argv));
    try {
      limits.check(); // do not start an aborted command
      options.onStart?.();
      const start = isWindows ? (await import('../system/windows-program.ts')).spawn : spawn;
      return await follow(startLocal(start, argv, options), options, limits);
    } catch (error) {
      const failure = spawnFailureOutput(error, argv, options);
      if (failure) return { ...failure, seconds: limits.seconds };
      throw error;
    }
  }

  connect(host: string, port: number): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      const socket = connectTcp({ host, port }, () => resolve(socket));
      socket.once('error', (cause: NodeJS.ErrnoException) => {
        reject(new Unavailable(`cannot reach ${host}:${port}: ${cause.code ?? cause.message}`, { cause }));
      });
    });
  }

  async close(): Promise<void> {}
}

type Spawn = (program: string, rest: readonly string[], options: SpawnOptions) => ChildProcess;

function startLocal(start: Spawn, argv: readonly string[], { cwd, env, terminal, input }: ExecOptions): StartedProcess {
  const [command = '', ...args] = argv;
  const options: SpawnOptions = {
    ...(cwd === undefined ? {} : { cwd }),
    env: { ...process.env, ...env },
    // A separate process group can be killed as a whole, and leaves Ctrl-C to rabbitctl.
    detached: !terminal && !isWindows,
    // A hidden console of its own does the same on Windows. The children of a detached program would open windows.
    windowsHide: !terminal,
    stdio: terminal ? 'inherit' : [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  };
  const child = startChild(command, args, options, start);
  return adaptChild(child, terminal === true, async (signal) => {
    if (child.pid === undefined) return;
    const [program = '', ...words] = isWindows
      ? [programFile('taskkill'), '/f', '/t', '/pid', String(child.pid)]
      : killArgv({ leader: child.pid, command: child.pid }, signal);
    await childExit(spawn(program, words, { stdio: 'ignore' }));
  });
}

/**
 * Drops the abort signal. A program in the local terminal receives Ctrl-C directly and must be free to handle it: an
 * Erlang shell shows a menu. TERM reaches only rabbitctl and is forwarded.
 */
function withoutCtrlC({ deadline, signal }: ExecOptions): ExecOptions {
  return { ...(deadline === undefined ? {} : { deadline }), ...(signal?.aborted ? { signal } : {}) };
}

/** Adapts a child process for `follow`. */
function adaptChild(child: ChildProcess, terminal: boolean, end: StartedProcess['end']): StartedProcess {
  const { stdin, stdout, stderr } = child;
  const ignoreSignal = () => {};
  const forwardSignal = () => void child.kill();
  if (terminal) process.on('SIGINT', ignoreSignal).on('SIGTERM', forwardSignal);
  const exited = childExit(child).finally(() => process.off('SIGINT', ignoreSignal).off('SIGTERM', forwardSignal));
  return {
    streams: stdout && stderr ? { stdin, stdout, stderr } : undefined,
    exited,
    end: terminal ? async (signal) => void child.kill(`SIG${signal}`) : end,
    abandon() {
      stdin?.destroy();
      stdout?.destroy();
      stderr?.destroy();
      child.unref();
    },
  };
}

/** Calls spawn, and reports a synchronous E2BIG like an emitted one. */
export function startChild(
  program: string,
  rest: readonly string[],
  options: SpawnOptions,
  start: Spawn = spawn,
): ChildProcess {
  try {
    return start(program, rest, options);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'E2BIG') throw commandTooLong(undefined);
    throw error;
  }
}

/** The exit code of a child process, 128 + n for signal n; rejects when it could not be started. */
export function childExit(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) => resolve(code ?? 128 + (signal ? constants.signals[signal] : 0)));
  });
}

/** Turns a spawn failure into an exit code as a shell does: 127 for a missing program. */
function spawnFailureOutput(error: unknown, [program = '']: readonly string[], { cwd }: ExecOptions) {
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (!syscall?.startsWith('spawn')) return undefined;
  if (code === 'E2BIG') throw commandTooLong(undefined);
  const stderr = `${program}: ${code === 'EACCES' ? 'permission denied' : 'not found'}`;
  if (code === 'EACCES') return { stdout: '', stderr: `${stderr}\n`, code: 126 };
  if (code === 'ENOENT')
    return { stdout: '', stderr: `${stderr}${cwd ? ` (or no directory ${cwd})` : ''}\n`, code: 127 };
  throw localFailure(error) ?? new ConfigError(`${program} cannot be started: ${code}`, { cause: error });
}
