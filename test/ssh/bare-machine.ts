import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import type { Host, Output } from '../../src/ssh/host.ts';

/** A fresh machine for each test. It has only a shell and the programs that the test installs. */
export function bareMachine() {
  let bin = '';
  beforeEach(() => {
    bin = mkdtempSync(join(tmpdir(), 'rabbitctl-bare-'));
  });
  afterEach(() => rmSync(bin, { recursive: true, force: true }));

  const program = (name: string, script: string) => {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    // A sudo without the setuid bit counts as a wrapper.
    chmodSync(join(bin, name), name === 'sudo' ? 0o4755 : 0o755);
  };

  /** The login user has uid 1000 by default. */
  function machine(uid = 1000, user = uid === 0 ? 'root' : 'ops'): Host {
    for (const tool of ['sh', 'echo', 'printf']) {
      program(
        tool,
        `exec ${execFileSync('sh', ['-c', `command -v ${tool} || echo /bin/${tool}`])
          .toString()
          .trim()} "$@"`,
      );
    }
    // Finds no PAM module that prints, whatever the modules of this machine are.
    program('awk', ':');
    program('id', `[ "$1" = -un ] && echo ${user} || echo ${uid}`);
    return {
      name: 'mq1',
      run: async ([, ...argv]): Promise<Output> => {
        const { stdout, stderr, status } = spawnSync('/bin/sh', argv, { env: { PATH: bin, LC_ALL: 'de_DE.UTF-8' } });
        return { stdout: String(stdout), stderr: String(stderr), code: status ?? 255, seconds: 0 };
      },
    } as Host;
  }
  return { machine, program };
}
