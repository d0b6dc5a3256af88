import { readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Lab } from '../lab/lab.ts';
import { root } from '../surface/source-imports.ts';
import { answerTo } from './floor.ts';
import { type Candidate, here, onHost } from './measure.ts';

export type Argv = readonly string[];

/** The programs to compare. They use the hosts of a lab and a separate home directory. */
export class Programs {
  readonly #lab: Lab;
  readonly #env: Readonly<Record<string, string>>;
  readonly #admin: Argv;

  constructor(lab: Lab, home: string) {
    this.#lab = lab;
    this.#env = { HOME: home, LANG: 'C.UTF-8', RABBITCTL_CONFIG: lab.configFile };
    this.#admin = adminOf(lab, home);
  }

  /** Clears the completion cache, so that the next TAB asks the cluster. */
  async forgetNames(): Promise<void> {
    await rm(join(this.#env.HOME ?? '', '.cache/rabbitctl/names'), { recursive: true, force: true });
  }

  /** `node -e 0`: the lower bound for a Node program. */
  readonly node: Candidate = here([process.execPath, '-e', '0'], {});

  npmArgv(...argv: Argv): Argv {
    return [process.execPath, `${root}/bin/run.js`, ...argv];
  }

  /** Both builds of rabbitctl: the npm release and the executable. */
  ours(...argv: Argv): Record<'npm' | 'standalone', Candidate> {
    return {
      npm: here(this.npmArgv(...argv), this.#env),
      standalone: here([`${root}/dist/rabbitctl-linux-x64`, ...argv], this.#env),
    };
  }

  rabbitmqctl(...argv: Argv): Candidate {
    const [host] = this.#lab.hosts;
    if (host === undefined) throw new Error('no host');
    return onHost(host, 'rabbitmqctl', argv);
  }

  rabbitmqadmin(...argv: Argv): Candidate {
    return here([...this.#admin, ...argv], this.#env);
  }

  /** Measures only the server's response to a path below /api. */
  answer(path: string): Candidate {
    return answerTo(this.#lab, path);
  }

  /** Measures a shell command line. `SSH` in it stands for OpenSSH with the lab's config file. */
  shell(line: string): Candidate {
    const ssh = `ssh -F '${this.#lab.sshConfigFile}'`;
    return here(['sh', '-c', line.replaceAll('SSH', ssh)], this.#env);
  }
}

/**
 * Runs rabbitmqadmin from the base system, whose C library it needs. As is usual, its config file holds the password.
 */
function adminOf(lab: Lab, home: string): Argv {
  const { base } = JSON.parse(readFileSync(join(lab.directory, 'lab.json'), 'utf8')) as { readonly base: string };
  const config = join(home, 'rabbitmqadmin.conf');
  const { address = '' } = lab.hosts[0] ?? {};
  const login = `username = "${lab.username}"\npassword = "${lab.password}"`;
  writeFileSync(config, `[default]\nhostname = "${address}"\nport = 15672\n${login}\n`, { mode: 0o600 });
  const linker = [`${base}/lib64/ld-linux-x86-64.so.2`, '--library-path', `${base}/usr/lib/x86_64-linux-gnu`];
  return [...linker, `${base}/usr/bin/rabbitmqadmin`, '--config', config];
}
