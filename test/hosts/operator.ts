import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programArgv } from '../helpers/program.ts';
import { type Finished, run, tryRun } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { type ConfigOptions, writeConfig } from './config-file.ts';

export interface RunAs {
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** In seconds. */
  readonly deadline?: number;
}

/** Runs rabbitctl against lab hosts, with its own config file and home directory. */
export class Operator {
  readonly home = mkdtempSync(join(tmpdir(), 'rabbitctl-hosts-'));
  readonly configFile = join(this.home, 'config.toml');
  readonly #env: NodeJS.ProcessEnv;

  /** Writes a config file for hosts of a lab, or one with the given text. Without arguments, the home is empty. */
  constructor(...config: [lab: Lab, options: ConfigOptions] | [text: string] | []) {
    if (config.length === 1) writeFileSync(this.configFile, config[0], { mode: 0o600 });
    else if (config.length === 2) writeConfig(this.configFile, ...config);
    this.#env = { ...localEnvironment(this.home), ...(config.length > 0 && { RABBITCTL_CONFIG: this.configFile }) };
  }

  run(...argv: readonly string[]): Promise<Finished> {
    return this.runAs({}, ...argv);
  }

  runAs({ input, env, deadline = 200 }: RunAs, ...argv: readonly string[]): Promise<Finished> {
    return tryRun(programArgv(argv), { input, env: { ...this.#env, ...env }, deadline });
  }

  /** Runs a shell line in which "$@" is rabbitctl, for at most `deadline` seconds. */
  shell(line: string, deadline = 200): Promise<Finished> {
    return tryRun(['sh', '-c', line, 'sh', ...programArgv([])], { env: this.#env, deadline });
  }

  /** Starts a long-running command. */
  start(...argv: readonly string[]): ChildProcessWithoutNullStreams {
    return startWith(this.#env, programArgv(argv));
  }

  /** Starts a command on a pseudo-terminal. The child's stdin is the keyboard, and its stdout is the screen. */
  onTerminal(...argv: readonly string[]): ChildProcessWithoutNullStreams {
    return this.#inScript(
      `stty rows 40 cols 100; tty > '${this.#ttyName}'; exec ${programArgv(argv).map(quoted).join(' ')}`,
    );
  }

  /** Resizes the terminal of the last `onTerminal` call. */
  async resizeTerminal(rows: number, columns: number): Promise<void> {
    const tty = readFileSync(this.#ttyName, 'utf8').trim();
    await run(['stty', '-F', tty, 'rows', String(rows), 'cols', String(columns)]);
  }

  get #ttyName(): string {
    return join(this.home, 'tty');
  }

  #inScript(line: string): ChildProcessWithoutNullStreams {
    return startWith({ ...this.#env, TERM: 'xterm', SHELL: '/bin/sh' }, ['script', '-qec', line, '/dev/null']);
  }

  leave(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}

/** An environment without the agent, variables and ~/.ssh of the user who runs the tests. */
export function localEnvironment(home: string): NodeJS.ProcessEnv {
  return { PATH: process.env.PATH, HOME: home, LANG: 'C.UTF-8' };
}

function startWith(env: NodeJS.ProcessEnv, [program = '', ...rest]: readonly string[]): ChildProcessWithoutNullStreams {
  return spawn(program, rest, { env, stdio: ['pipe', 'pipe', 'pipe'] });
}

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
