import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';

/** A line of the ledger, in which the programs note what was confirmed and what they got. `t` is in seconds. */
export interface Entry {
  readonly t: number;
  readonly flow: string;
  readonly event: string;
  readonly id: string;
  readonly queue?: string;
  readonly key?: string;
}

/** Client programs and their load balancer, on this machine's address in the lab's network. */
export class Programs {
  readonly address: string;
  readonly directory: string;
  protected readonly env: NodeJS.ProcessEnv;
  readonly #running = new Map<ChildProcess, string>();

  constructor({ directory, hosts }: Lab) {
    this.address = hosts[0]?.address.replace(/\d+$/, '1') ?? '';
    this.directory = join(directory, 'applications');
    mkdirSync(this.directory, { recursive: true });
    appendFileSync(join(this.directory, 'ledger'), '');
    this.env = {
      PATH: process.env.PATH,
      LB: this.address,
      NODES: hosts.map(({ address }) => `${address}:5672`).join(','),
      WORK: this.directory,
      NODE_PATH: join(this.directory, 'node_modules'),
      PYTHONDONTWRITEBYTECODE: '1',
    };
  }

  protected async installFromNpm(libraries: readonly string[]): Promise<void> {
    await run(['npm', 'install', '--prefix', this.directory, '--no-audit', '--ignore-scripts', ...libraries]);
  }

  /** Like systemd, it starts a program again 3 s after that has exited by itself. */
  supervise(argv: readonly string[], name = argv.at(-1)?.replace(/.*\//, '') ?? '', env: NodeJS.ProcessEnv = {}): void {
    const [program = '', ...words] = argv;
    const log = openSync(join(this.directory, `${name}.log`), 'a');
    const child = spawn(program, words, { env: { ...this.env, ...env }, stdio: ['ignore', log, log] });
    this.#running.set(child, name);
    child.once('exit', () =>
      setTimeout(() => this.#running.delete(child) && this.supervise(argv, name, env), 3000).unref(),
    );
  }

  /** Kills the programs with these names, or all. */
  async stop(names?: readonly string[]): Promise<void> {
    const children = [...this.#running].flatMap(([child, name]) => (names?.includes(name) === false ? [] : child));
    for (const child of children) this.#running.delete(child);
    const alive = children.filter((child) => child.exitCode === null && child.signalCode === null);
    await Promise.all(alive.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  }

  entries(): readonly Entry[] {
    const lines = readFileSync(join(this.directory, 'ledger'), 'utf8').split('\n');
    return lines.slice(0, -1).map((line) => JSON.parse(line));
  }
}
