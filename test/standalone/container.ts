import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Finished, run, type StartOptions, tryRun } from '../lab/child-process.ts';

const enter = `set -e
mount --bind "$0" "$0"
mount -o remount,bind,ro "$0"
mount -t proc -o ro proc "$0/proc"
for device in null urandom; do mount --bind /dev/$device "$0/dev/$device"; done
exec chroot --userspec=54321:54321 "$0" /bin/env -i "$@"`;

/** Simulates a minimal container: a read-only root without /etc, /tmp or a shell, and a user ID without a name. */
export class Container {
  readonly root: string;

  private constructor(root: string) {
    this.root = root;
  }

  static async create(root: string): Promise<Container> {
    for (const directory of ['dev', 'proc']) mkdirSync(join(root, directory), { recursive: true });
    const container = new Container(root);
    for (const device of ['null', 'urandom']) container.write(`/dev/${device}`, '');
    await container.install('/usr/bin/env', 'env');
    return container;
  }

  /** Copies a program to /bin, with its libraries. */
  async install(program: string, name: string): Promise<void> {
    cpSync(program, join(this.root, 'bin', name), { dereference: true });
    for (const library of (await run(['ldd', program])).match(/\/\S+/g) ?? [])
      cpSync(library, join(this.root, library), { dereference: true });
  }

  write(file: string, content: string | Buffer): void {
    writeFileSync(join(this.root, file), content);
  }

  /** The program gets only the variables in `env`. The mounts disappear when it exits. */
  run(argv: readonly string[], { env = {}, input }: StartOptions = {}): Promise<Finished> {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    return tryRun(['unshare', '--mount', 'sh', '-c', enter, this.root, ...variables, ...argv], {
      input,
      deadline: 120,
    });
  }
}
