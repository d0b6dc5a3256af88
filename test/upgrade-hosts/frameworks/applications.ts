import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeOnce } from '../../lab/cache.ts';
import { run } from '../../lab/child-process.ts';
import { installMissing, installWithoutStarting } from '../../lab/debian-packages.ts';
import { labRoot } from '../../lab/places.ts';
import { reportToStderr as report } from '../../lab/report.ts';
import { Programs } from '../programs.ts';

const debianPackages = [
  ...['default-jdk-headless', 'librabbitmq-client-java', 'ruby-bunny', 'python3-aio-pika'],
  ...['php-cli', 'php-amqp', 'php-symfony-amqp-messenger', 'php-symfony-event-dispatcher'],
];
const celery = 'celery=5.6.3';
const celeryDirectory = join(labRoot, celery.replace('=', '-'));
const jars = ['amqp-client', 'slf4j-api', 'slf4j-simple'].map((name) => `/usr/share/java/${name}.jar`).join(':');
const here = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const celeryPrograms = ['worker', 'sender', 'caller'].map((role) => ({
  vhost: 'celery',
  name: `celery-${role}`,
  argv: [join(celeryDirectory, 'env/bin/python'), here('tasks.py'), role],
}));

const habits: Record<string, { flows: Record<string, { isLate?: boolean }> }> = createRequire(import.meta.url)(
  './habits.cjs',
);

/** The virtual hosts of the frameworks. Symfony's is the company's `shop`. */
export const frameworkVhosts = ['celery', ...Object.keys(habits)];

const named = (program: string, flows: readonly string[]) => flows.map((flow) => `${program}.${flow}`);
const replayed = (isLate: boolean) =>
  Object.entries(habits).flatMap(([name, { flows }]) =>
    named(
      name,
      Object.keys(flows).filter((key) => (flows[key]?.isLate ?? false) === isLate),
    ),
  );

export const companyFlows = [
  ...named('java', ['sac', 'alternate', 'tx', 'rpc', 'exclusive', 'autodelete']),
  ...named('symfony', ['now', 'delayed', 'retry']),
  ...['bunny.mail', 'bunny.shovel', 'aiopika.gps', 'acm.federation'],
];
export const fourthFlows = [
  ...named('moleculer', ['call', 'event']),
  ...named('rascal', ['order', 'retry', 'dead', 'unrouted']),
  ...named('machinery', ['task', 'retry', 'delayed']),
  ...['cap.invoices', 'magento.consumer', 'magento.cron', 'broadway.clicks'],
];
export const frameworkFlows = [...named('celery', ['now', 'countdown', 'retry', 'rpc']), ...replayed(false)];
export const lateFlows = replayed(true);

/** The programs of the companies and of the frameworks. Starting one that runs does nothing. */
export class Applications extends Programs {
  readonly balancerFile = join(this.directory, 'haproxy.cfg');
  readonly #started = new Set<string>();

  async install(): Promise<void> {
    await installMissing(debianPackages, report);
    await installWithoutStarting(['haproxy'], 'haproxy', report);
    await makeOnce(celeryDirectory, async (unfinished) => {
      const source = ['--override-channels', '-c', 'conda-forge'];
      await run(['micromamba', 'create', '-q', '-y', '-p', join(unfinished, 'env'), ...source, celery, 'python=3.12']);
    });
    await this.installFromNpm([
      'amqp-connection-manager@4.1.15',
      'amqplib@0.10.9',
      'moleculer@0.14.36',
      'rascal@21.0.1',
    ]);
    await run(['javac', '-cp', jars, '-d', this.directory, here('third-company/Depot.java')]);
  }

  startBalancer(): void {
    this.#start('haproxy', ['haproxy', '-db', '-f', this.balancerFile]);
  }

  startCompany(role: 'worker' | 'sender'): void {
    for (const { name, argv } of this.#company(role)) this.#start(name, argv);
  }

  startFrameworks(time: 'first' | 'last'): void {
    for (const { name, argv } of celeryPrograms) this.#start(name, argv);
    this.#start('replay', [process.execPath, here('replay.cjs'), time]);
  }

  /** Starts the clients of one virtual host, which reach the broker only at `address`. Returns their names. */
  startClientsOf(vhost: string, address: string): readonly string[] {
    const script = (owner: string, file: string, ...words: string[]) => ({
      vhost: owner,
      name: owner,
      argv: [process.execPath, here(file), ...words],
    });
    const programs = [
      ...this.#company('worker'),
      ...this.#company('sender'),
      ...celeryPrograms,
      ...Object.keys(habits).map((name) => script(name, 'replay.cjs', 'last', name)),
      ...['store', 'billing'].map((name) => script(name, 'fourth-company/office.cjs', name)),
      script('mesh', 'fourth-company/mesh.cjs'),
    ].filter((one) => one.vhost === vhost);
    for (const { name, argv } of programs) this.#start(name, argv, { LB: address, NODES: `${address}:5672` });
    return programs.map(({ name }) => name);
  }

  async installFourthCompany(): Promise<void> {
    await run([process.execPath, here('fourth-company/office.cjs'), 'install'], { env: this.env });
  }

  startFourthCompany(): void {
    for (const name of ['office', 'mesh']) this.#start(name, [process.execPath, here(`fourth-company/${name}.cjs`)]);
  }

  /** Stops these programs, or all but the balancer and Moleculer. */
  async stopClients(
    names: readonly string[] = [...this.#started].filter((name) => name !== 'haproxy' && name !== 'mesh'),
  ): Promise<void> {
    for (const name of names) this.#started.delete(name);
    await this.stop(names);
  }

  /** Counts the messages that were confirmed between two times, in seconds. */
  count(flows: readonly string[], since = 0, until = Number.POSITIVE_INFINITY) {
    const entries = this.entries();
    return flows.map((name) => {
      const of = (wanted: string) => entries.filter(({ flow, event }) => flow === name && event === wanted);
      const arrivals = new Map<string, number>();
      for (const { id } of of('got')) arrivals.set(id, (arrivals.get(id) ?? 0) + 1);
      const confirmed = of('confirmed').filter(({ t }) => since <= t && t < until);
      const lost = confirmed.filter(({ id }) => !arrivals.has(id)).length;
      const twice = confirmed.filter(({ id }) => (arrivals.get(id) ?? 0) > 1).length;
      const times = of('got').map(({ t }) => t);
      const gap = Math.round(Math.max(0, ...times.slice(1).map((t, at) => t - (times[at] ?? t))));
      return { name, confirmed: confirmed.length, lost, twice, gap, lastError: of('error').at(-1)?.id };
    });
  }

  #company(role: 'worker' | 'sender') {
    const java = ['java', '-Xmx64m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', `${jars}:${this.directory}`];
    return [
      { vhost: 'depot', name: `java-${role}`, argv: [...java, 'Depot', role] },
      { vhost: 'mail', name: `bunny-${role}`, argv: ['ruby', here('third-company/mail.rb'), role] },
      { vhost: 'shop', name: `symfony-${role}`, argv: ['php', here('third-company/shop.php'), role] },
      { vhost: 'track', name: `aiopika-${role}`, argv: ['/usr/bin/python3', here('third-company/track.py'), role] },
      { vhost: 'audit', name: 'acm-worker', argv: [process.execPath, here('third-company/audit.cjs')] },
    ];
  }

  #start(name: string, argv: readonly string[], env?: NodeJS.ProcessEnv): void {
    if (!this.#started.has(name)) this.supervise(argv, name, env);
    this.#started.add(name);
  }
}
