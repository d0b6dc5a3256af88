// A real one-node Kubernetes or a real Docker Engine, in namespaces of its own. The scripts in containers/ do the work.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe } from 'vitest';
import { programArgv } from '../helpers/program.ts';
import { type Finished, run, type StartOptions, tryRun } from './child-process.ts';
import { labUnavailable } from './debian-packages.ts';
import { labRoot } from './places.ts';

/** The lab has the images `rabbitmq:VERSION-management` of these two versions. */
export const imageVersions = { old: '4.1.3', new: '4.2.5' } as const;

type Kind = 'kubernetes' | 'docker';

/** Describes tests that have a container lab to themselves. `lab()` may be called inside tests and hooks only. */
export function withContainerLab(kind: Kind, name: string, tests: (lab: () => ContainerLab) => void): void {
  const reason = containerLabUnavailable();
  describe.skipIf(reason)(`${name} (${kind})${reason ? `: skipped, this machine ${reason}` : ''}`, () => {
    const lab = new ContainerLab(`${kind}-${process.pid}`);
    beforeAll(() => lab.up(kind));
    afterAll(() => lab.down());
    tests(() => lab);
  });
}

function containerLabUnavailable(): string | undefined {
  if (labUnavailable()) return labUnavailable();
  if (process.arch !== 'x64') return 'needs an x86-64 processor';
  if (!existsSync('/sys/fs/cgroup/memory')) return 'needs cgroup v1';
  return spawnSync('micromamba', ['--version']).error ? 'needs micromamba on PATH' : undefined;
}

export class ContainerLab {
  /** The user's home and working directory. The engine sees it under the same path. */
  readonly home: string;
  /** Variables that the user has exported. */
  readonly exported: NodeJS.ProcessEnv = {};
  readonly #env: NodeJS.ProcessEnv;
  #keeper: ReturnType<typeof spawn> | undefined;

  constructor(name: string) {
    this.home = join(labRoot, 'containers/state', name, 'share');
    this.#env = { LAB_NAME: name, RABBITCTL_LAB: labRoot };
  }

  async up(kind: Kind): Promise<void> {
    const env = { ...process.env, ...this.#env };
    // The keeper ends the lab when its stdin closes, also if this process is killed.
    this.#keeper = spawn('sh', ['-c', 'cat; exec "$0"', script('down')], {
      ...{ env, detached: true },
      stdio: ['pipe', 'ignore', 'inherit'],
    });
    await run([script('up'), kind], { env, deadline: 1500 });
    const program = programArgv([]).map((word) => `'${word}'`);
    mkdirSync(join(this.home, 'bin'));
    writeFileSync(join(this.home, 'bin/rabbitctl'), `#!/bin/sh\nexec ${program.join(' ')} "$@"\n`, { mode: 0o755 });
  }

  async down(): Promise<void> {
    if (this.#keeper === undefined) return;
    this.#keeper.stdin?.end();
    await once(this.#keeper, 'close');
  }

  /** Writes a file into the working directory. rabbitctl reads `config.toml` there. */
  write(name: string, text: string): void {
    writeFileSync(join(this.home, name), text, { mode: 0o600 });
  }

  /** Runs lines as a user would type them, with rabbitctl, kubectl and docker on PATH. Stops at the first that fails. */
  type(lines: string, { env, ...options }: StartOptions = {}): Promise<Finished> {
    return tryRun(this.argvOf(['bash', '-ec', lines]), { ...options, env: { ...this.environment, ...env } });
  }

  /** The argv that runs a program of this machine in the lab's network. It needs `environment`. */
  argvOf(argv: readonly string[]): readonly string[] {
    return [script('enter'), 'env', '-C', this.home, ...argv];
  }

  get environment(): NodeJS.ProcessEnv {
    return {
      ...this.#env,
      ...this.exported,
      ...{ HOME: this.home, LANG: 'C.UTF-8', RABBITCTL_CONFIG: join(this.home, 'config.toml') },
      PATH: `${join(this.home, 'bin')}:${process.env.PATH}`,
    };
  }
}

const script = (name: string): string => fileURLToPath(new URL(`containers/${name}`, import.meta.url));
