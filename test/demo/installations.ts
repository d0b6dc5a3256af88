import { existsSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { run } from '../lab/child-process.js';
import { reportToStderr } from '../lab/report.js';

/** A RabbitMQ that the user may run. */
export interface Installation {
  readonly version: string;
  /** The directory of rabbitmq-server and the node tools. */
  readonly sbin: string;
  /** The directory of erl and epmd. */
  readonly erlang: string;
}

/** Installs a version from conda-forge into the user's cache, unless it is there. */
export async function condaInstallation(conda: string, version: string): Promise<Installation> {
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'rabbitctl-demo');
  const prefix = join(cache, version);
  // A conda prefix cannot be renamed, so a file marks it as complete.
  const mark = join(prefix, 'complete');
  if (!existsSync(mark)) {
    reportToStderr(`installing RabbitMQ ${version} from conda-forge into ${prefix} …`);
    rmSync(prefix, { recursive: true, force: true });
    mkdirSync(cache, { recursive: true });
    const channel = ['--override-channels', '-c', 'conda-forge'];
    await run([conda, 'create', '-q', '-y', '-p', prefix, ...channel, `rabbitmq-server=${version}`], {
      deadline: 3600,
    });
    writeFileSync(mark, '');
  }
  return { version, sbin: join(prefix, 'lib/rabbitmq/sbin'), erlang: join(prefix, 'bin') };
}

/** The installation behind a rabbitmq-server on PATH. */
export async function installationOf(server: string): Promise<Installation> {
  // The packages' wrappers in /usr/sbin refuse ordinary users.
  const script = /^(\/usr)?\/sbin\//.test(server) ? '/usr/lib/rabbitmq/bin/rabbitmq-server' : server;
  const sbin = dirname(realpathSync(script));
  const version = (await run([join(sbin, 'rabbitmqctl'), 'version'])).trim();
  const bindir = 'io:put_chars(os:getenv("BINDIR")), halt().';
  return { version, sbin, erlang: await run(['erl', '-noshell', '-eval', bindir]) };
}
