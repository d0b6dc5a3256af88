import { fileURLToPath } from 'node:url';
import { run } from '../../lab/child-process.ts';
import { Programs } from '../programs.ts';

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

/** The company's programs. */
export class Applications extends Programs {
  install(): Promise<void> {
    return this.installFromNpm(libraries);
  }

  start(): void {
    for (const argv of services) this.supervise(argv);
  }

  async run(task: 'declare' | 'seed' | 'drain'): Promise<void> {
    const others = task === 'declare' ? [] : ['nova', 'neutron'].map((name) => ofOslo(name, task));
    for (const argv of [ofNode(task), ...others]) await run(argv, { env: this.env, deadline: 180 });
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
