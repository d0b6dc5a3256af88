import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host } from '../../src/ssh/host.js';
import { localHost } from '../../src/ssh/local.js';

/** The user id that stands for rabbitmq, whom not every machine has. */
export const nobody = 65_534;

/**
 * This machine with another directory in the place of /var/lib/rabbitmq, which belongs to `nobody`, and programs of our own
 * before those of the PATH. Needs root.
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
