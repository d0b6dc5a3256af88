import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host } from '../../src/ssh/host.ts';
import { localHost } from '../../src/ssh/local.ts';

/** The user id used instead of rabbitmq, which not every machine has. */
export const nobody = 65_534;

/**
 * This machine, with /var/lib/rabbitmq replaced by a directory that `nobody` owns, and with fake programs
 * first in the PATH. Needs root.
 */
export class BrokerHome {
  readonly place = mkdtempSync(join(tmpdir(), 'rabbitctl-home-'));
  readonly home = join(this.place, 'home');
  readonly host: Host = {
    ...localHost(),
    run: (argv, options) =>
      localHost().run(
        argv.map((word) =>
          word.replaceAll('/var/lib/rabbitmq', this.home).replaceAll('/run/rabbitctl', join(this.place, 'rabbitctl')),
        ),
        { ...options, env: { PATH: `${join(this.place, 'bin')}:${process.env.PATH}` } },
      ),
  };

  constructor() {
    for (const directory of ['bin', 'home/mnesia']) mkdirSync(join(this.place, directory), { recursive: true });
    writeFileSync(join(this.home, 'mnesia/data'), 'data');
    this.program('runuser', `shift 3; exec setpriv --reuid=${nobody} --regid=${nobody} --clear-groups -- "$@"`);
    // Hides this machine's own brokers and its user rabbitmq, whose home is the real one.
    for (const name of ['pgrep', 'getent', 'systemctl']) this.program(name, 'exit 1');
    this.program('id', '[ "$1" = rabbitmq ] || exec /usr/bin/id "$@"');
    chmodSync(this.place, 0o755);
    execFileSync('chown', ['-R', String(nobody), this.home]);
  }

  program(name: string, script: string): void {
    writeFileSync(join(this.place, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  remove(): void {
    rmSync(this.place, { recursive: true, force: true });
  }
}
