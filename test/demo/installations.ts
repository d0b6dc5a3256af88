import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeOnce } from '../lab/cache.ts';
import { run } from '../lab/child-process.ts';
import { reportToStderr } from '../lab/report.ts';
import { unpackBroker } from './unpack-broker.ts';

/** A RabbitMQ that the user may run. */
export interface Installation {
  readonly version: string;
  /** The directory of rabbitmq-server and the node tools. */
  readonly sbin: string;
  /** The directory of erl and epmd. */
  readonly erlang: string;
}

const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'rabbitctl-demo');

/** Installs a version from conda-forge into the user's cache, unless it is there. */
export async function condaInstallation(conda: string, version: string): Promise<Installation> {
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

/** Unpacks the distribution's packages into the user's cache, unless they are there. */
export async function unpackedInstallation(): Promise<Installation> {
  // The programs need the libraries of their release.
  const release = await run(['sh', '-c', '. /etc/os-release; printf %s "$ID-$VERSION_CODENAME"']);
  const place = join(cache, `${release}-${process.arch}`);
  await makeOnce(place, (unfinished) => {
    reportToStderr(`unpacking the distribution's RabbitMQ into ${place} …`);
    return unpackBroker(unfinished, place);
  });
  return installationAt(join(place, packagedServer), join(place, 'usr/lib/erlang/bin'));
}

const packagedServer = '/usr/lib/rabbitmq/bin/rabbitmq-server';

/** The installation behind a rabbitmq-server on PATH. */
export async function installationOf(server: string): Promise<Installation> {
  // The packages' wrappers refuse ordinary users.
  const script = /^(\/usr)?\/s?bin\//.test(server) && existsSync(packagedServer) ? packagedServer : server;
  const bindir = 'io:put_chars(os:getenv("BINDIR")), halt().';
  return installationAt(script, await run(['erl', '-noshell', '-eval', bindir]));
}

function installationAt(server: string, erlang: string): Installation {
  const sbin = dirname(realpathSync(server));
  // `rabbitmqctl version` would leave an epmd and a cookie.
  const plugins = join(sbin, '../plugins');
  const version = /^rabbit_common-(\d+\.\d+\.\d+)/m.exec(readdirSync(plugins).join('\n'))?.[1];
  if (!version) throw new Error(`${plugins} has no rabbit_common. Take ${server} off PATH, or install micromamba.`);
  return { version, sbin, erlang };
}
