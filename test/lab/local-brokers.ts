import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, openSync } from 'node:fs';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type Finished, run, tryRun } from './child-process.ts';
import { installWithoutStarting } from './debian-packages.ts';
import { brokersDirectory, clearBrokers, clearBrokersLeftBehind, marker } from './local-broker-processes.ts';
import { writeLocalBrokerFiles } from './local-broker-settings.ts';
import { rabbitVersionAt } from './management.ts';
import { type Report, reportToStderr, stopwatch } from './report.ts';
import { until } from './until.ts';
import { endWithThisProcess } from './watcher.ts';

export interface LocalBrokerOptions {
  /** The first broker's AMQP port; 5672 by default. The other brokers use the following ports. */
  readonly amqpPort?: number;
  /** The first broker's management port; 15672 by default. The other brokers use the following ports. */
  readonly managementPort?: number;
  /** The prefix of the node names; test_rabbit by default. */
  readonly name?: string;
  readonly report?: Report;
}

/** Brokers that run directly on this machine, like a developer's local cluster. */
export interface LocalBrokers {
  /** The node names: `test_rabbit_1@machine`. */
  readonly names: readonly string[];
  readonly amqpPorts: readonly number[];
  readonly managementPorts: readonly number[];
  readonly version: string;
  /** Contains their data and logs. */
  readonly directory: string;
  /** Runs Debian's rabbitmqctl on one broker as the user rabbitmq. Does not throw on a non-zero exit code. */
  ctl(name: string, ...argv: readonly string[]): Promise<Finished>;
  /** Joins the other brokers to the first. */
  formCluster(): Promise<void>;
  /** Kills the brokers and the epmd that they started. */
  stop(): Promise<void>;
}

/** Starts test_rabbit_1, test_rabbit_2 … on this machine and waits until the management API of each answers. */
export async function startLocalBrokers(count = 3, options: LocalBrokerOptions = {}): Promise<LocalBrokers> {
  const { amqpPort = 5672, managementPort = 15672, name = 'test_rabbit', report = reportToStderr } = options;
  await installWithoutStarting(['rabbitmq-server', 'sudo'], 'rabbitmq-server', report);
  await clearBrokersLeftBehind(report);
  const numbers = Array.from({ length: count }, (_, index) => index);
  const amqpPorts = numbers.map((number) => amqpPort + number);
  const managementPorts = numbers.map((number) => managementPort + number);
  for (const port of [...amqpPorts, ...managementPorts]) await requireFree(port);

  const id = randomUUID();
  const stopWatching = endWithThisProcess('brokers', id);
  const names = numbers.map((number) => `${name}_${number + 1}@${hostname().split('.')[0]}`);
  const stop = async () => {
    await clearBrokers(id);
    stopWatching();
  };
  try {
    const version = await startAll(id, names, amqpPorts, managementPorts, report);
    const formCluster = () => joinAll(names);
    return { names, amqpPorts, managementPorts, version, directory: brokersDirectory(id), ctl, formCluster, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startAll(
  id: string,
  names: readonly string[],
  amqpPorts: readonly number[],
  managementPorts: readonly number[],
  report: Report,
): Promise<string> {
  const owner = await userIds('rabbitmq');
  mkdirSync(brokersDirectory(id), { recursive: true, mode: 0o755 });
  const versions = await Promise.all(
    names.map(async (name, index) => {
      const seconds = stopwatch();
      const managementPort = managementPorts[index] ?? 0;
      const directory = join(brokersDirectory(id), name);
      const settings = { name, amqpPort: amqpPorts[index] ?? 0, managementPort };
      startBroker(directory, { ...writeLocalBrokerFiles(directory, settings, owner), ...marker(id) }, owner);
      const version = await until(`${name} to answer`, () => rabbitVersionAt('127.0.0.1', managementPort));
      report(`${name}: RabbitMQ ${version} answers on port ${managementPort} (${seconds()})`);
      return version;
    }),
  );
  return versions[0] ?? '';
}

interface UserIds {
  readonly uid: number;
  readonly gid: number;
}

function startBroker(directory: string, env: NodeJS.ProcessEnv, { uid, gid }: UserIds): void {
  const output = openSync(join(directory, 'output.log'), 'a');
  const options = { env, uid, gid, cwd: directory, detached: true } as const;
  const stdio = ['ignore' as const, output, output];
  spawn('/usr/lib/rabbitmq/bin/rabbitmq-server', [], { ...options, stdio }).unref();
}

async function userIds(name: string): Promise<UserIds> {
  const [, , uid, gid] = (await run(['getent', 'passwd', name])).split(':');
  return { uid: Number(uid), gid: Number(gid) };
}

function ctl(name: string, ...argv: readonly string[]): Promise<Finished> {
  const asRabbitmq = ['runuser', '-u', 'rabbitmq', '--', 'env', '--chdir=/', 'HOME=/var/lib/rabbitmq', 'LANG=C.UTF-8'];
  return tryRun([...asRabbitmq, '/usr/lib/rabbitmq/bin/rabbitmqctl', '-n', name, ...argv]);
}

async function joinAll([first = '', ...others]: readonly string[]): Promise<void> {
  for (const name of others) {
    for (const step of [['stop_app'], ['join_cluster', first], ['start_app']]) {
      const { code, stdout, stderr } = await ctl(name, ...step);
      if (code !== 0) throw new Error(`${name}: rabbitmqctl ${step.join(' ')}: ${(stderr || stdout).trim()}`);
    }
  }
}

/** Fails with a clear message if another broker already uses the port. */
async function requireFree(port: number): Promise<void> {
  const taken = await new Promise<boolean>((resolve) => {
    const socket = connect({ host: '127.0.0.1', port });
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
  if (taken) throw new Error(`port ${port} of this machine is taken: no broker can be started there`);
}
