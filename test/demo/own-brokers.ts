import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { programArgv } from '../helpers/program.ts';
import { run } from '../lab/child-process.ts';
import { calm } from '../lab/erlang-options.ts';
import { reportToStderr } from '../lab/report.ts';
import type { DemoCluster } from './demo-cluster.ts';
import type { Installation } from './installations.ts';
import { writeLauncher } from './launcher.ts';

const nodes = ['mq1@localhost', 'mq2@localhost', 'mq3@localhost'] as const;
const username = 'demo';

interface Ports {
  readonly amqp: number;
  readonly http: number;
  readonly distribution: number;
}

/**
 * Starts three brokers as the current user, on free loopback ports, with their own epmd, cookie and password.
 * With `later`, the rolling run is an upgrade to it; otherwise it is a restart.
 */
export async function startOwnBrokers(first: Installation, later?: Installation): Promise<DemoCluster> {
  const home = mkdtempSync(join(tmpdir(), 'rabbitctl-demo-'));
  const [epmdPort = 0, ...free] = await freePorts(10);
  const ports = nodes.map((_, index): Ports => {
    const [amqp = 0, http = 0, distribution = 0] = free.slice(3 * index);
    return { amqp, http, distribution };
  });
  const binDirectory = join(home, 'bin');
  const env = {
    HOME: home,
    PATH: [binDirectory, first.erlang, process.env.PATH].join(delimiter),
    ERL_EPMD_PORT: String(epmdPort),
    ERL_EPMD_ADDRESS: '127.0.0.1',
    RABBITMQ_HOME: dirname(first.sbin),
    RABBITMQ_CTL_ERL_ARGS: `${calm} -kernel inet_dist_use_interface {127,0,0,1}`,
    RABBITCTL_CONFIG: join(home, 'config.toml'),
    XDG_STATE_HOME: join(home, 'state'),
  };
  const broker = join(binDirectory, 'broker');
  writeLauncher(broker, env, ['sh', join(import.meta.dirname, 'broker.sh')]);
  writeLauncher(join(binDirectory, 'rabbitctl'), env, programArgv([]));
  writeFiles(home, later ? [first, later] : [first], ports);

  const epmd = spawn(join(first.erlang, 'epmd'), [], { env, stdio: 'ignore', detached: true });
  epmd.unref();
  writeFileSync(join(home, 'epmd.pid'), String(epmd.pid));
  let ended: Promise<unknown> | undefined;
  const down = async () => {
    ended ??= run([broker, 'down']);
    await ended;
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => down().finally(() => process.exit(130)));

  reportToStderr('starting three brokers …');
  const starts = await Promise.allSettled(
    nodes.map(async (node) => {
      await run([broker, 'install', node, first.version]);
      await run([broker, 'start', node]);
    }),
  );
  const failure = starts.find((start) => start.status === 'rejected');
  if (failure) {
    await down();
    throw failure.reason;
  }
  return {
    description: `Three brokers run RabbitMQ ${first.version} on this machine, as your user, on free loopback ports.`,
    nodes,
    addresses: ports.map(({ amqp }) => `127.0.0.1:${amqp}`),
    binDirectory,
    rollingRun: { line: rollingLine(later), version: (later ?? first).version },
    downCommand: `${broker} down`,
    down,
  };
}

function rollingLine(later: Installation | undefined): string {
  const start = later
    ? `rolling-upgrade --to ${later.version} --yes --skip-trial --packages command --install-command 'broker install {node} {version}'`
    : 'rolling-restart --yes';
  const commands = ['stop', 'start', 'version'].map((action) => `--${action}-command 'broker ${action} {node}'`);
  return `rabbitctl ${start} \\\n    ${commands.join(' ')}`;
}

/** Writes what broker.sh, the brokers and rabbitctl read. */
function writeFiles(home: string, installations: readonly Installation[], ports: readonly Ports[]): void {
  const write = (file: string, ...lines: readonly string[]) => {
    mkdirSync(dirname(join(home, file)), { recursive: true });
    writeFileSync(join(home, file), `${lines.join('\n')}\n`, { mode: 0o600 });
  };
  for (const { version, sbin, erlang } of installations) {
    const directory = join(home, 'versions', version);
    mkdirSync(directory, { recursive: true });
    symlinkSync(dirname(sbin), join(directory, 'rabbitmq'));
    symlinkSync(erlang, join(directory, 'erlang'));
  }
  // Other users of this machine can reach loopback ports too, so there is no user guest.
  const password = randomBytes(12).toString('hex');
  write('.erlang.cookie', randomBytes(20).toString('hex'));
  write('password', password);
  write(
    'config.toml',
    'default = "demo"',
    '[clusters.demo]',
    `nodes = ${JSON.stringify(nodes)}`,
    `api = { username = "${username}", password_file = "password" }`,
    'ssh = { sudo = false }',
    ...ports.map(({ http }, index) => `node."${nodes[index]}".api = { url = "http://127.0.0.1:${http}" }`),
  );
  for (const [index, { amqp, http, distribution }] of ports.entries()) {
    const node = `nodes/${nodes[index]}`;
    const paths = {
      CONFIG_FILE: 'rabbitmq.conf',
      CONFIG_FILES: 'conf.d/*.conf',
      ADVANCED_CONFIG_FILE: 'advanced.config',
      ENABLED_PLUGINS_FILE: 'enabled_plugins',
      MNESIA_BASE: 'data',
      LOG_BASE: 'log',
      PID_FILE: 'pid',
    };
    write(`${node}/enabled_plugins`, '[rabbitmq_management].');
    write(
      `${node}/rabbitmq-env.conf`,
      ...Object.entries(paths).map(([name, file]) => `${name}="${join(home, node, file)}"`),
      `DIST_PORT=${distribution}`,
      `SERVER_ADDITIONAL_ERL_ARGS="+S 1:1 ${calm}"`,
    );
    write(
      `${node}/rabbitmq.conf`,
      `listeners.tcp.1 = 127.0.0.1:${amqp}`,
      'management.tcp.ip = 127.0.0.1',
      `management.tcp.port = ${http}`,
      'distribution.listener.interface = 127.0.0.1',
      `default_user = ${username}`,
      `default_pass = ${password}`,
    );
  }
}

/** Returns free ports below the range that the kernel gives to outgoing connections, which could take a stopped broker's port. */
async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let port = 20_000 + Math.floor(Math.random() * 5000); ports.length < count; port++) {
    const server = createServer().listen(port, '127.0.0.1');
    try {
      await once(server, 'listening');
      ports.push(port);
      await once(server.close(), 'close');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
  }
  return ports;
}
