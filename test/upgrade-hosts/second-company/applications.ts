import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../lab/child-process.js';
import type { Lab } from '../../lab/lab.js';

/** The client libraries that only this story needs. */
const libraries = [
  ...['common', 'core', 'microservices'].map((name) => `@nestjs/${name}@10.4.22`),
  ...[
    'amqp-connection-manager@5',
    'amqplib@2',
    'rabbitmq-stream-js-client@1',
    'reflect-metadata@0.2',
    'rhea@3',
    'rxjs@7',
  ],
  'stompit@1',
];

const here = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const ofNode = (name: string) => [process.execPath, here('apps.cjs'), name];
const ofOslo = (...words: string[]) => ['/usr/bin/python3', here('oslo.py'), ...words];

const services = [
  ...['nova', 'neutron'].map((name) => ofOslo(name)),
  ...['nest-orders', 'nest-pricing', 'amqp10', 'stream', 'stomp', 'priority', 'jobs'].map(ofNode),
];

/** A line of the ledger, in which the programs note what was confirmed and what they got. `t` is in seconds. */
interface Entry {
  readonly t: number;
  readonly flow: string;
  readonly event: string;
  readonly id: string;
  readonly queue?: string;
  readonly key?: string;
}

/** The company's programs and their load balancer, on this machine's address in the lab's network. */
export class Applications {
  readonly address: string;
  readonly directory: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #running = new Set<ChildProcess>();

  constructor({ directory, hosts }: Lab) {
    this.address = hosts[0]?.address.replace(/\d+$/, '1') ?? '';
    this.directory = join(directory, 'applications');
    mkdirSync(this.directory, { recursive: true });
    const NODE_PATH = join(this.directory, 'node_modules');
    this.#env = {
      PATH: process.env.PATH,
      LB: this.address,
      WORK: this.directory,
      NODE_PATH,
      PYTHONDONTWRITEBYTECODE: '1',
    };
  }

  async install(): Promise<void> {
    await run(['npm', 'install', '--prefix', this.directory, '--no-audit', '--ignore-scripts', ...libraries], {
      deadline: 600,
    });
  }

  /** Like systemd, it starts a program again 3 s after that has exited by itself. */
  supervise([program = '', ...words]: readonly string[]): void {
    const log = openSync(join(this.directory, `${words.at(-1)?.replace(/.*\//, '')}.log`), 'a');
    const child = spawn(program, words, { env: this.#env, stdio: ['ignore', log, log] });
    this.#running.add(child);
    child.once('exit', () =>
      setTimeout(() => this.#running.delete(child) && this.supervise([program, ...words]), 3000).unref(),
    );
  }

  start(): void {
    for (const argv of services) this.supervise(argv);
  }

  async stop(): Promise<void> {
    const children = [...this.#running].filter((child) => child.exitCode === null && child.signalCode === null);
    this.#running.clear();
    await Promise.all(children.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  }

  async run(task: 'declare' | 'seed' | 'drain'): Promise<void> {
    const others = task === 'declare' ? [] : ['nova', 'neutron'].map((name) => ofOslo(name, task));
    for (const argv of [ofNode(task), ...others]) await run(argv, { env: this.#env, deadline: 180 });
  }

  entries(): readonly Entry[] {
    const lines = readFileSync(join(this.directory, 'ledger'), 'utf8').split('\n');
    return lines.slice(0, -1).map((line) => JSON.parse(line));
  }

  /** For each flow: the confirmed messages until a time, those that never arrived, and the longest time without a delivery. */
  flows(until = Number.POSITIVE_INFINITY) {
    const entries = this.entries();
    const names = new Set(entries.filter(({ event }) => event === 'confirmed').map(({ flow }) => flow));
    return [...names].toSorted().map((name) => {
      const of = (wanted: string) => entries.filter(({ flow, event }) => flow === name && event === wanted);
      const got = new Set(of('got').map(({ id }) => id));
      const confirmed = of('confirmed').filter(({ t }) => t < until);
      const times = of('got').map(({ t }) => t);
      const longestGap = Math.round(Math.max(0, ...times.slice(1).map((t, index) => t - (times[index] ?? t))));
      const missing = confirmed.filter(({ id }) => !got.has(id)).length;
      return { name, confirmed: confirmed.length, missing, longestGap, last: times.at(-1) ?? 0 };
    });
  }
}
