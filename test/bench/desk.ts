import { globSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { quoteWords } from '../../src/text/quote.ts';
import { run } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { bridgeOf } from '../lab/network.ts';
import { hostPlaces, labRoot } from '../lab/places.ts';
import { attempt, type Measure } from './measure.ts';
import { Relay, type Traffic } from './relay.ts';

export interface Cost extends Measure, Traffic {
  readonly sshCommands: number;
  readonly erlangVms: number;
}

/** Runs a shell line. `roundTrip` is in ms, and `limit` in seconds. */
export type Shell = (line: string, options: { roundTrip: number; limit: number }) => Promise<Cost>;

/** Version 2, which only forky's base system has. */
export const [rabbitmqadmin] = globSync(`${labRoot}/base/forky-*/usr/bin/rabbitmqadmin`);

/** The hosts count for themselves, so that scripts and peers are counted too: each start adds a byte to a file. */
const installCounters = `[ ! -e /var/log/bench-vms ] || exit 0
echo 'echo >> /var/log/bench-ssh' > /etc/ssh/sshrc
sed -i '1a echo >> /var/log/bench-vms' /usr/lib/erlang/bin/erl /usr/lib/erlang/erts-*/bin/erl
for name in ssh vms; do install -m 666 /dev/null /var/log/bench-$name; done`;

/** The relay's address for a host: 10.213.0.111 for 10.213.0.11. rabbitctl would treat a loopback address specially. */
const relayed = (text: string) => text.replaceAll(/(?<=\b10\.213\.\d+\.)1\d\b/g, '1$&');

/** The operator's machine. HTTP, AMQP and SSH lead from here to the lab through one relay. */
export class Desk {
  readonly #lab: Lab;
  readonly #relay = new Relay();

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  async connect(): Promise<void> {
    for (const host of this.#lab.hosts) {
      const { code, stderr } = await host.run(['sh', '-ec', installCounters]);
      if (code !== 0) throw new Error(`${host.name}: ${stderr}`);
      const near = relayed(host.address);
      await run(['ip', 'addr', 'replace', `${near}/32`, 'dev', bridgeOf(this.#lab.prefix)]);
      for (const port of [22, 5672, 15672])
        await this.#relay.forward({ host: near, port: port === 22 ? 2222 : port }, { host: host.address, port });
    }
  }

  /** A shell with a new home in the lab's directory. Its `rabbitctl` and the link `rabbitmqctl` are that program. */
  shellWith(name: string, program: string): Shell {
    const { hosts, username, password, configFile, sshConfigFile, knownHostsFile, prefix } = this.#lab;
    const home = join(this.#lab.directory, name);
    const write = (name: string, text: string) => writeFileSync(join(home, name), text, { mode: 0o700 });
    const copy = (file: string) => relayed(readFileSync(file, 'utf8'));
    const address = relayed(hosts[0]?.address ?? '');
    rmSync(home, { recursive: true, force: true });
    mkdirSync(join(home, 'bin'), { recursive: true });
    for (const name of ['rabbitctl', 'rabbitmqctl']) symlinkSync(resolve(program), join(home, 'bin', name));
    write('config.toml', copy(configFile).replace(sshConfigFile, join(home, 'ssh_config')));
    write('ssh_config', `Port 2222\n${copy(sshConfigFile).replaceAll(knownHostsFile, join(home, 'known_hosts'))}`);
    write('known_hosts', copy(knownHostsFile).replaceAll(/^\w+,(\S+)/gm, '[$1]:2222'));
    write('.curlrc', `user = "${username}:${password}"\nheader = "content-type: application/json"\n`);
    const login = `username = "${username}"\npassword = "${password}"`;
    write('.rabbitmqadmin.conf', `[default]\nhostname = "${address}"\nport = 15672\n${login}\n`);
    // It needs the C library of its base system.
    const base = rabbitmqadmin?.replace('/usr/bin/rabbitmqadmin', '');
    const linker = [`${base}/lib64/ld-linux-x86-64.so.2`, '--library-path', `${base}/usr/lib/x86_64-linux-gnu`];
    if (rabbitmqadmin) write('bin/rabbitmqadmin', `#!/bin/sh\nexec ${quoteWords([...linker, rabbitmqadmin])} "$@"\n`);
    const env = {
      HOME: home,
      PATH: `${home}/bin:${dirname(process.execPath)}:${process.env.PATH}`,
      LANG: 'C.UTF-8',
      TERM: 'xterm',
      RABBITCTL_CONFIG: join(home, 'config.toml'),
      API: `http://${address}:15672/api`,
      AMQP_URL: `amqp://${username}:${password}@${address}/shop`,
      BENCH: import.meta.dirname,
      P: prefix,
    };
    return async (line, { roundTrip, limit }) => {
      this.#relay.roundTrip = roundTrip;
      this.#relay.take();
      const [ssh, vms] = [this.#counted('ssh'), this.#counted('vms')];
      const argv = ['env', '-C', home, 'timeout', '-k', '2', String(limit), 'bash', '-ec', line];
      const measure = await attempt(argv, env, limit + 10);
      const [sshCommands, erlangVms] = [this.#counted('ssh') - ssh, this.#counted('vms') - vms];
      return { ...measure, ...this.#relay.take(), sshCommands, erlangVms };
    };
  }

  [Symbol.dispose](): void {
    this.#relay[Symbol.dispose]();
  }

  #counted(kind: string): number {
    const files = this.#lab.hosts.map(({ name }) => `${hostPlaces(this.#lab.prefix, name).root}/var/log/bench-${kind}`);
    return files.reduce((sum, file) => sum + statSync(file).size, 0);
  }
}
