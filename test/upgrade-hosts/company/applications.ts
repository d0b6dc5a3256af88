import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../lab/child-process.ts';
import type { Lab } from '../../lab/lab.ts';

const python = '/usr/bin/python3';
const services = {
  traffic: ['-m', 'clients', 'traffic'],
  worker: ['-m', 'celery', '-A', 'tasks', 'worker', '-c', '1', '-n', 'worker@company', '-l', 'warning'],
};
type Service = keyof typeof services;

/** The Python clients. They note each confirmed and each received message in the lab's directory. */
export class Applications {
  readonly #notes: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #running = new Map<Service, ChildProcess>();

  constructor({ directory, hosts, passwordFile, caFile }: Lab) {
    this.#notes = join(directory, 'notes');
    mkdirSync(this.#notes, { recursive: true });
    this.#env = {
      NOTES: this.#notes,
      ADDRESSES: hosts.map(({ address }) => address).join(' '),
      PASSWORD_FILE: passwordFile,
      CA_FILE: caFile,
      PYTHONPATH: fileURLToPath(new URL('.', import.meta.url)),
      PYTHONDONTWRITEBYTECODE: '1',
      C_FORCE_ROOT: '1',
    };
  }

  /** Like a service manager, it starts a service again when that exits. */
  start(...names: readonly Service[]): void {
    for (const name of names.filter((one) => !this.#running.has(one))) {
      const child = spawn(python, services[name], { env: this.#env, stdio: ['ignore', 'ignore', 'pipe'] });
      child.stderr.on('data', (chunk) => appendFileSync(join(this.#notes, `${name}.log`), chunk));
      child.once('exit', () => this.#running.delete(name) && this.start(name));
      this.#running.set(name, child);
    }
  }

  async stop(...names: readonly Service[]): Promise<void> {
    for (const [name, child] of [...this.#running].filter(([one]) => names.includes(one))) {
      this.#running.delete(name);
      child.kill();
      const tooLate = setTimeout(() => child.kill('SIGKILL'), 20_000);
      await once(child, 'exit');
      clearTimeout(tooLate);
    }
  }

  /** Restarts the Celery worker without a prefetch limit. */
  async dropPrefetch(): Promise<void> {
    appendFileSync(join(this.#notes, 'no-prefetch'), '');
    await this.stop('worker');
    this.start('worker');
  }

  run(task: 'seed' | 'drain' | 'device'): Promise<string> {
    return run([python, '-m', 'clients', task], { env: this.#env, deadline: 180 });
  }

  /** Returns the lines of `QUEUE.sent`, `QUEUE.got`, `errors` or `worker.log`. */
  notes(name: string): readonly string[] {
    const file = join(this.#notes, name);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  }

  /** Returns the confirmed messages that no consumer got. Those of orders.retry expire into orders. */
  missing(queue: string): readonly string[] {
    const received = new Set(this.notes(`${queue.replace('.retry', '')}.got`));
    return this.notes(`${queue}.sent`).filter((key) => !received.has(key));
  }
}
