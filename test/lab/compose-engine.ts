import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { baseSystem } from './base-system.ts';
import { makeOnce } from './cache.ts';
import { type Finished, run, tryRun } from './child-process.ts';
import { installMissing, labUnavailable } from './debian-packages.ts';
import { calm, calmTool } from './erlang-options.ts';
import { labRoot } from './places.ts';
import { repackUnavailable } from './repacked.ts';
import type { Report } from './report.ts';
import { until } from './until.ts';

/** The series of the engine's only image, `rabbitmq:4.2-management`. */
export const imageSeries = '4.2';

/** Why this machine cannot run Compose projects; undefined when it can. */
export const composeUnavailable = (): string | undefined => labUnavailable() ?? repackUnavailable(imageSeries);

/**
 * Podman behind the command `docker`, with Docker Compose. It has its own storage and network namespace, so projects can
 * publish their usual ports, and the firewall of this machine stays as it is.
 */
export class ComposeEngine {
  readonly #place = mkdtempSync(join(labRoot, 'engine-'));
  readonly #namespace = `rl-${basename(this.#place)}`;
  #service: ChildProcess | undefined;

  static async start(report: Report): Promise<ComposeEngine> {
    await installMissing(['podman', 'runc', 'netavark', 'aardvark-dns', 'iptables'], report);
    const compose = await condaProgram('docker-compose', 'docker-compose', report);
    const { directory } = await baseSystem(imageSeries, report);
    const engine = new ComposeEngine();
    try {
      await engine.#boot(compose);
      await engine.#importImage(directory);
    } catch (error) {
      await engine.end();
      throw error;
    }
    return engine;
  }

  /** The words that run a program in the engine's network, with `docker` and the added programs on PATH. */
  get prefix(): readonly string[] {
    const path = `PATH=${join(this.#place, 'bin')}:${process.env.PATH}`;
    return ['nsenter', `--net=/run/netns/${this.#namespace}`, 'env', path];
  }

  /** Does not throw on a non-zero exit code. */
  docker(...argv: readonly string[]): Promise<Finished> {
    return tryRun([...this.prefix, 'docker', ...argv]);
  }

  /** Reads the logs, because the node tools that rabbitctl falls back to would slow the first boot. */
  async awaitBrokers(containers: readonly string[]): Promise<void> {
    for (const name of containers) {
      const hasBooted = async () => {
        const { stdout, stderr } = await this.docker('logs', name);
        if (stdout.includes('Server startup complete')) return true;
        throw new Error(`${stdout}${stderr}`.slice(-2000));
      };
      await until(`the broker in ${name} to boot`, hasBooted, { seconds: 600, every: 2000 });
    }
  }

  /** Puts a shell script on the PATH of `prefix`. */
  addProgram(name: string, script: string): void {
    writeFileSync(join(this.#place, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  async end(): Promise<void> {
    if (this.#service) {
      await this.docker('rm', '--all', '--force', '--time', '0');
      if (this.#service.kill()) await once(this.#service, 'exit');
    }
    await tryRun(['ip', 'netns', 'delete', this.#namespace]);
    await tryRun(['umount', join(this.#place, 'storage', 'overlay')]);
    rmSync(this.#place, { recursive: true, force: true });
  }

  async #boot(compose: string): Promise<void> {
    const path = (name: string) => join(this.#place, name);
    mkdirSync(path('bin'));
    // crun fails on machines where runc works. The limits must not exceed those of a container around this machine.
    const settings = `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
tmp_dir = "${path('tmp')}"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "${path('networks')}"
`;
    writeFileSync(path('containers.conf'), settings);
    const storage = `[storage]\ndriver = "overlay"\ngraphroot = "${path('storage')}"\nrunroot = "${path('run')}"\n`;
    writeFileSync(path('storage.conf'), storage);
    this.addProgram(
      'docker',
      `export CONTAINERS_CONF='${path('containers.conf')}' CONTAINERS_STORAGE_CONF='${path('storage.conf')}'
[ "$1" = compose ] || exec podman "$@"
shift
DOCKER_HOST='unix://${path('socket')}' exec '${compose}' "$@"`,
    );
    await run(['ip', 'netns', 'add', this.#namespace]);
    await run(['ip', '-n', this.#namespace, 'link', 'set', 'lo', 'up']);
    const [program = '', ...words] = [...this.prefix, 'docker', 'system', 'service', '--time=0'];
    this.#service = spawn(program, [...words, `unix://${path('socket')}`], { stdio: 'ignore' });
    await until('Podman to listen', () => existsSync(path('socket')));
  }

  async #importImage(base: string): Promise<void> {
    const settings = [
      'ENV PATH=/opt/rabbitmq/sbin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      ...['ENV RABBITMQ_HOME=/opt/rabbitmq', 'ENV HOME=/var/lib/rabbitmq', 'ENV LANG=C.UTF-8'],
      ...[`ENV RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=${calm}`, `ENV RABBITMQ_CTL_ERL_ARGS=${calmTool}`],
      ...['ENTRYPOINT ["docker-entrypoint.sh"]', 'CMD ["rabbitmq-server"]'],
    ].flatMap((line) => ['--change', line]);
    const name = `docker.io/library/rabbitmq:${imageSeries}-management`;
    await run([...this.prefix, 'docker', 'import', ...settings, await imageArchive(base), name]);
  }
}

/** Installs a package of conda-forge once, and returns the path of one of its programs. */
async function condaProgram(name: string, program: string, report: Report): Promise<string> {
  const directory = join(labRoot, 'conda', name);
  await makeOnce(directory, async (unfinished) => {
    report(`installing ${name}`);
    const source = ['--no-deps', '--override-channels', '-c', 'conda-forge'];
    await run(['micromamba', 'create', '-q', '-y', '-p', join(unfinished, 'env'), ...source, name]);
  });
  return join(directory, 'env', 'bin', program);
}

/** Builds the files of an image like the official one once, because the tests use no registry. Returns a tar file. */
async function imageArchive(base: string): Promise<string> {
  const scripts = join(import.meta.dirname, 'image');
  const recipe = readdirSync(scripts)
    .reduce((hash, file) => hash.update(readFileSync(join(scripts, file))), createHash('sha256'))
    .digest('hex');
  const directory = join(labRoot, 'images', `${basename(base)}-${recipe.slice(0, 8)}`);
  await makeOnce(directory, async (unfinished) => {
    const root = join(unfinished, 'root');
    await run(['cp', '-aT', base, root]);
    // In their own pid namespace, the packages' scripts cannot stop a process of this machine.
    const inside = ['unshare', '--pid', '--net', '--fork', 'env', '-u', 'TMPDIR', 'chroot', root];
    await run([...inside, 'sh', '-c', readFileSync(join(scripts, 'prepare.sh'), 'utf8')]);
    await run(['install', join(scripts, 'docker-entrypoint.sh'), join(root, 'usr/local/bin')]);
    await run(['tar', '--numeric-owner', '-C', root, '-cf', join(unfinished, 'image.tar'), '.']);
    rmSync(root, { recursive: true });
  });
  return join(directory, 'image.tar');
}
