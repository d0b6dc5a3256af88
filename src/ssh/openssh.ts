import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { onAbort } from '../async/on-abort.ts';
import { Unavailable } from '../errors.ts';
import { fileError } from '../system/file-error.ts';
import { commandLine } from '../text/quote.ts';
import { CommandOutputFilter } from './command-output.ts';
import { loginAborted } from './connect-failures.ts';
import { follow, type StartedProcess } from './follow.ts';
import type { ExecOptions, Host, Output, SshSettings } from './host.ts';
import { type KillSignal, killArgv } from './kill.ts';
import { CommandLimits, StartWatchdog, trySshHint } from './limits.ts';
import { childExit, startChild } from './local.ts';
import type { ProcessIds } from './marks.ts';
import { connectionLost, explainOpenSsh, sharedMasterOptions, sshFailureCode, sshOptions } from './openssh-cli.ts';
import { commandName, redactedLine } from './redact.ts';
import { JoinedStream } from './route.ts';
import { inLoginSlot, Semaphore } from './semaphore.ts';
import { hasOpenMaster } from './shared-master.ts';
import type { ResolvedHost } from './ssh-config.ts';
import { localStream } from './terminal.ts';

/** Idle lifetime of the master in ms. rabbitctl may exit without closing it. */
const masterIdleTime = 60_000;

/** A Host that uses the system's ssh with one master connection, for features that ssh2 lacks (`needsOpenSsh`). */
export class OpenSshHost implements Host {
  readonly name: string;
  readonly #settings: SshSettings;
  readonly #resolved: ResolvedHost;
  readonly #slots = new Semaphore(9);
  #master: Promise<ControlMaster> | undefined;
  #lastUse = 0;
  /** Aborted by `close`: ends a login under way. */
  readonly #lifetime = new AbortController();

  constructor(name: string, settings: SshSettings, resolved: ResolvedHost) {
    this.name = name;
    this.#settings = settings;
    this.#resolved = resolved;
  }

  async run(argv: readonly string[], options: ExecOptions = {}): Promise<Output> {
    this.#settings.debug?.(`${this.name}: ${redactedLine(argv)} (via ssh)`);
    const filter = options.terminal ? undefined : new CommandOutputFilter(this.name, this.#settings.debug);
    const line = commandLine(filter?.argvFor(argv) ?? argv, options);
    using limits = new CommandLimits(options, `${commandName(argv)} on ${this.name}`);
    const watchdog = new StartWatchdog(limits, this.name, this.#settings.warn);
    filter?.onBegun(() => watchdog.stop());
    let stderrTail = '';
    await this.#slots.enterUnless((entering) => limits.race(entering));
    try {
      const master = await limits.race(this.#connected());
      options.onStart?.();
      if (filter) watchdog.start();
      const started = this.#start(master, line, filter);
      started.streams?.stderr.on('data', (chunk: Buffer) => {
        stderrTail = `${stderrTail}${chunk}`.slice(-2000);
      });
      const output = await follow(started, options, limits);
      // The command itself may exit with 255, so check whether the master is alive.
      if (output.code === sshFailureCode && !(await this.#isAlive(master)))
        throw connectionLost(this.name, `${filter?.noiseBefore ?? ''}${stderrTail}`);
      filter?.assertStarted(this.name, trySshHint(this.name));
      return output;
    } finally {
      this.#lastUse = Date.now();
      this.#slots.leave();
      watchdog.stop();
    }
  }

  async connect(host: string, port: number): Promise<Duplex> {
    const { options } = await this.#connected();
    const bracketed = host.includes(':') ? `[${host}]` : host;
    const child = spawn('ssh', [...options, '-W', `${bracketed}:${port}`, '--', this.#settings.host], {
      detached: true,
    });
    let stderrTail = '';
    child.stderr.on('data', (chunk: Buffer) => {
      stderrTail = `${stderrTail}${chunk}`.slice(-2000);
    });
    const closed = childExit(child);
    closed.catch(() => {});
    const failure = async () => {
      const code = await closed.catch(() => 1);
      return code
        ? new Unavailable(`${this.name} cannot reach ${host}:${port}`, { hint: stderrTail.trim() })
        : undefined;
    };
    return new JoinedStream(child.stdout, child.stdin, () => void child.kill(), failure);
  }

  async close(): Promise<void> {
    this.#lifetime.abort();
    const opening = this.#master;
    this.#master = undefined;
    const master = await opening?.catch(() => undefined);
    if (master?.directory === undefined) return;
    await childExit(spawn('ssh', [...master.options, '-O', 'exit', '--', this.#settings.host], { stdio: 'ignore' }));
    await rm(master.directory, { recursive: true, force: true });
  }

  /** Forgets a master that is gone, so that the next command reconnects. */
  async #isAlive(master: ControlMaster): Promise<boolean> {
    const check = [...master.options, '-O', 'check', '--', this.#settings.host];
    if ((await childExit(spawn('ssh', check, { stdio: 'ignore' }))) === 0) return true;
    if ((await this.#master?.catch(() => undefined)) === master) this.#master = undefined;
    if (master.directory !== undefined) await rm(master.directory, { recursive: true, force: true });
    return false;
  }

  /** Returns the master connection. Concurrent callers share one attempt. */
  async #connected(): Promise<ControlMaster> {
    const idle = Date.now() - this.#lastUse;
    this.#lastUse = Date.now();
    if (this.#master && idle > masterIdleTime / 2) await this.#isAlive(await this.#master);
    const { signal } = this.#lifetime;
    const aborted = () => loginAborted(this.#resolved);
    this.#master ??= inLoginSlot(signal, aborted, () => this.#connect(signal));
    const master = this.#master;
    master.catch(() => {
      if (this.#master === master) this.#master = undefined;
    });
    return master;
  }

  /** Takes the user's open master, or starts one; `-f` makes ssh return once it is logged in. */
  async #connect(signal: AbortSignal): Promise<ControlMaster> {
    if (await hasOpenMaster(this.#settings, signal))
      return { options: sharedMasterOptions(this.#settings, this.#resolved) };
    const baseOptions = await sshOptions(this.#settings, this.#resolved, signal);
    const directory = await mkdtemp(join(tmpdir(), 'rabbitctl-ssh-')).catch((cause: unknown) => {
      throw fileError(cause, tmpdir(), 'write', 'ssh needs a control socket. Set TMPDIR to a writable directory.');
    });
    const options = [...baseOptions, '-o', `ControlPath=${directory}/s`];
    const argv = [
      ...options,
      '-o',
      'ControlMaster=yes',
      '-o',
      `ControlPersist=${masterIdleTime / 1000}`,
      '-N',
      '-f',
      '--',
      this.#settings.host,
    ];
    // Ignore Ctrl-C: it would reach a jump host's ssh or a ProxyCommand, and cut the connection needed to kill the
    // remote command.
    const child = spawn('sh', ['-c', `trap '' INT; exec ssh "$@"`, 'ssh', ...argv], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let stderrTail = '';
    child.stderr.on('data', (chunk: Buffer) => {
      stderrTail = `${stderrTail}${chunk}`.slice(-4000);
      // "Confirm user presence for key …": the user must touch the key now.
      if (this.#settings.askSecret && /user presence/.test(String(chunk))) localStream('stderr').write(chunk);
    });
    const end = () => child.kill();
    if (signal.aborted) end();
    onAbort(signal, end);
    const code = await childExit(child).finally(() => signal.removeEventListener('abort', end));
    if (code === 0) return { directory, options: [...options, '-o', 'ControlMaster=no'] };
    await rm(directory, { recursive: true, force: true });
    if (!signal.aborted) throw explainOpenSsh(this.name, stderrTail, this.#settings.askSecret !== undefined);
    child.stderr.destroy(); // a ProxyCommand may hold the pipe open and keep this process alive
    throw loginAborted(this.#resolved);
  }

  #start({ options }: ControlMaster, line: string, filter: CommandOutputFilter | undefined): StartedProcess {
    const terminal = filter === undefined;
    const argv = [...options, terminal ? '-tt' : '-T', '-e', 'none', '--', this.#settings.host, line];
    // A separate process group, so that Ctrl-C does not cut the connection needed to kill the remote command.
    const child = startChild('ssh', argv, { detached: !terminal, stdio: terminal ? 'inherit' : 'pipe' });
    return adaptSshChild(child, filter, async (ids, signal) => {
      const ending = [...options, '-T', '--', this.#settings.host, commandLine(killArgv(ids, signal))];
      await childExit(spawn('ssh', ending, { stdio: 'ignore', detached: true }));
    });
  }
}

interface ControlMaster {
  /** Private directory (0700) for the control socket. Absent for the user's own master, which stays open. */
  readonly directory?: string;
  readonly options: readonly string[];
}

function adaptSshChild(
  child: ChildProcess,
  filter: CommandOutputFilter | undefined,
  killRemote: (ids: ProcessIds, signal: KillSignal) => Promise<void>,
): StartedProcess {
  const { stdin, stdout, stderr } = child;
  if (stdout && stderr) filter?.readFrom(stdout, stderr);
  return {
    streams: filter && { stdin, stdout: filter.stdout, stderr: filter.stderr },
    exited: childExit(child),
    async end(signal) {
      const ids = await filter?.waitForIds();
      if (ids === undefined) child.kill(`SIG${signal}`);
      else await killRemote(ids, signal);
    },
    abandon: () => void child.kill(),
  };
}
