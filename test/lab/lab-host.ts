import { connect } from 'node:net';
import type { Finished, StartOptions } from './child-process.ts';
import { boot, isOn, pullPlug, runInside } from './container.ts';
import { calmTool } from './erlang-options.ts';
import type { HostRecord, LabRecord } from './lab-record.ts';
import { addAdministrator, rabbitVersionAt } from './management.ts';
import { findTraffic, loseTraffic } from './network.ts';
import { writeBrokerFiles } from './provision.ts';
import { until } from './until.ts';

const calmTools = `RABBITMQ_CTL_ERL_ARGS=${calmTool}`;
const calmEnvironment = `echo '${calmTools}' >> /etc/environment
echo 'Defaults env_file=/etc/environment' > /etc/sudoers.d/environment`;

/**
 * Up to 3.12, every run of a node tool starts a second Erlang VM only to start epmd (rabbit_nodes_common's
 * ensure_epmd). Those were half of all VMs that the tests started. This line starts epmd without a VM.
 */
const startEpmd = 'case "$*" in *"-sname epmd-starter-"*) exec epmd -daemon ;; esac';

/** A running host. To RabbitMQ, systemd and sshd it looks like a separate machine. */
export class LabHost {
  /** `mq1`. */
  readonly name: string;
  /** `rabbit@mq1`. */
  readonly node: string;
  readonly address: string;
  readonly #lab: LabRecord;
  readonly #record: HostRecord;

  constructor(lab: LabRecord, record: HostRecord) {
    this.name = record.name;
    this.node = record.node;
    this.address = record.address;
    this.#lab = lab;
    this.#record = record;
  }

  /** Runs a program on the host as root, without SSH. Does not throw on a non-zero exit code. */
  run(argv: readonly string[], options: StartOptions = {}): Promise<Finished> {
    return runInside(this.#lab.prefix, this.name, argv, options);
  }

  /** Runs a node tool as the user rabbitmq, as an operator on the host would. */
  tool(name: string, argv: readonly string[], options: StartOptions = {}): Promise<Finished> {
    const asRabbitmq = ['runuser', '-u', 'rabbitmq', '--', 'env', 'HOME=/var/lib/rabbitmq', calmTools];
    return this.run([...asRabbitmq, `/usr/lib/rabbitmq/bin/${name}`, ...argv], options);
  }

  /** Runs the host's rabbitmqctl. Does not throw on a non-zero exit code. */
  ctl(...argv: readonly string[]): Promise<Finished> {
    return this.tool('rabbitmqctl', argv);
  }

  /** Applies `calmTool` to node tools that run over SSH, with or without sudo. Do not use it in benchmarks. */
  async calmTools(): Promise<void> {
    const script = `${calmEnvironment}
sed -i '1a ${startEpmd}' /usr/lib/erlang/bin/erl /usr/lib/erlang/erts-*/bin/erl`;
    const { code, stderr } = await this.run(['sh', '-ec', script]);
    if (code !== 0) throw new Error(`${this.name}: /etc/environment: ${stderr.trim()}`);
  }

  /** Removes RabbitMQ, Erlang, the user rabbitmq and the names of the other hosts. */
  async makeBare(): Promise<void> {
    const script = `dpkg --purge rabbitmq-server $(dpkg-query -W -f '\${Package} ' 'erlang*')
userdel rabbitmq
systemctl daemon-reload
printf '127.0.0.1 localhost\\n127.0.1.1 ${this.name}\\n' > /etc/hosts
echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/lab
${calmEnvironment}`;
    const { code, stderr } = await this.run(['sh', '-ec', script]);
    if (code !== 0) throw new Error(`${this.name}: cannot remove RabbitMQ: ${stderr.trim()}`);
  }

  /** Stops sshd and cuts the open SSH connections. */
  async stopSsh(): Promise<void> {
    // A socket unit, where there is one, would start the daemon again.
    await this.run(['systemctl', 'stop', 'ssh.socket', 'ssh.service']);
    await this.run(['pkill', '-KILL', '-x', 'sshd|sshd-session']);
  }

  async startSsh(): Promise<void> {
    await this.#start('ssh.service');
    await this.awaitSsh();
  }

  /** Kills the broker with SIGKILL and keeps systemd from restarting it. */
  async killBroker(): Promise<void> {
    await this.run(['systemctl', 'kill', '--signal=KILL', 'rabbitmq-server.service']);
    await this.#systemctl('stop', 'rabbitmq-server.service');
  }

  async stopBroker(): Promise<void> {
    await this.#systemctl('stop', 'rabbitmq-server.service');
  }

  async startBroker(): Promise<void> {
    await this.#start('rabbitmq-server.service');
    await this.awaitBroker();
  }

  /** Drops all packets between this host and `others`. This machine still reaches all of them. */
  async partitionFrom(others: readonly LabHost[]): Promise<void> {
    for (const other of others) {
      await loseTraffic(this.name, other.address);
      await loseTraffic(other.name, this.address);
    }
  }

  /** Stops dropping this host's outgoing packets. `Lab.heal()` does so for both sides. */
  async forgetPartitions(): Promise<void> {
    await findTraffic(this.name);
  }

  /** Waits until the management API answers and systemd reports the broker as started. Returns the version. */
  async awaitBroker(): Promise<string> {
    const version = await until(`RabbitMQ on ${this.name} to answer`, () => rabbitVersionAt(this.address), {
      seconds: 300,
    });
    const isActive = async () => (await this.run(['systemctl', 'is-active', 'rabbitmq-server.service'])).code === 0;
    await until(`the broker's unit on ${this.name} to be active`, isActive);
    return version;
  }

  awaitSsh(): Promise<true> {
    return until(`sshd on ${this.name} to answer`, () => sshAnswers(this.address));
  }

  /** Simulates a power failure: no flush and no shutdown. */
  async powerOff(): Promise<void> {
    await pullPlug(this.#lab.prefix, this.name);
  }

  /** Unlike after `powerOff`, its ports do not refuse connections: nothing answers until `forgetPartitions`. */
  async powerOffSilently(): Promise<void> {
    // The host still answers ARP, so its neighbours do not learn that it is unreachable.
    for (const address of [`${this.#lab.subnet}.1`, ...this.#lab.hosts.map((host) => host.address)])
      await loseTraffic(this.name, address);
    await this.powerOff();
  }

  /** Stops the broker's Erlang VM, which keeps its connections. */
  async freezeBroker(): Promise<void> {
    await this.#signalBroker('STOP');
  }

  async thawBroker(): Promise<void> {
    await this.#signalBroker('CONT');
  }

  /** Boots the host again, with the disk it had. */
  async powerOn(): Promise<void> {
    await boot(this.#lab.prefix, this.name);
    await Promise.all([this.awaitSsh(), this.awaitBroker()]);
  }

  /** Waits until the host has shut down by itself. After `systemctl reboot` it stays off until `powerOn`. */
  async awaitShutdown(): Promise<void> {
    await until(`${this.name} to shut down`, () => !this.isOn(), { seconds: 900, every: 500 });
    await this.powerOff();
  }

  isOn(): boolean {
    return isOn(this.#lab.prefix, this.name);
  }

  /** Restores a blank single node, whatever a test did to the broker, its files or sshd. */
  async reset(): Promise<void> {
    await this.forgetPartitions();
    if (!this.isOn()) await boot(this.#lab.prefix, this.name);
    await until(`systemd on ${this.name}`, async () => (await this.run(['systemctl', 'is-active', 'dbus'])).code === 0);
    await this.killBroker();
    await this.run(['find', '/var/lib/rabbitmq/mnesia', '-mindepth', '1', '-delete']);
    // doctor would report the refusals that an earlier test provoked.
    await this.run(['truncate', '--no-create', '--size=0', `/var/log/rabbitmq/${this.node}.log`]);
    writeBrokerFiles(this.#lab, this.#record);
    await Promise.all([this.startSsh(), this.startBroker()]);
    await this.addAdministrator();
  }

  /** Creates the lab's administrator on a blank node. */
  async addAdministrator(): Promise<void> {
    await addAdministrator(this.address, this.#lab);
  }

  /** Resets systemd's start rate limit first, because tests start units many times in a row. */
  async #start(unit: string): Promise<void> {
    await this.run(['systemctl', 'reset-failed', unit]);
    await this.#systemctl('start', unit);
  }

  async #signalBroker(signal: string): Promise<void> {
    const pidFile = `/var/lib/rabbitmq/mnesia/${this.node}.pid`;
    const { code, stderr } = await this.run(['pkill', `--signal=${signal}`, '--pidfile', pidFile]);
    if (code !== 0) throw new Error(`${this.name}: no broker got the signal ${signal}: ${stderr.trim()}`);
  }

  async #systemctl(...argv: readonly string[]): Promise<void> {
    const { code, stderr } = await this.run(['systemctl', ...argv]);
    if (code !== 0) throw new Error(`${this.name}: systemctl ${argv.join(' ')}: ${stderr.trim()}`);
  }
}

function sshAnswers(address: string): Promise<true> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address, port: 22, timeout: 2000 });
    socket.once('data', (banner) => {
      socket.destroy();
      if (banner.toString().startsWith('SSH-')) resolve(true);
      else reject(new Error(`not SSH: ${banner}`));
    });
    socket.once('timeout', () => socket.destroy(new Error('no banner')));
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('closed')));
  });
}
