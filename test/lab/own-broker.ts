import type { LabHost } from './lab-host.ts';

/** A broker in the layout of RabbitMQ's generic Unix archive, in the home of a user who has no root. */
export class OwnBroker {
  readonly node: string;
  readonly home: string;
  readonly url: string;

  readonly host: LabHost;
  readonly user: 'nosudo' | 'pwsudo';
  readonly offset: number;

  /** `offset` is added to the default ports. */
  constructor(host: LabHost, user: 'nosudo' | 'pwsudo', offset: number) {
    this.host = host;
    this.user = user;
    this.offset = offset;
    this.node = `${user}@${host.name}`;
    this.home = `/home/${user}`;
    this.url = `http://${host.address}:${15672 + offset}`;
  }

  /** Copies the host's installation and starts it by hand. `settings` are further lines for rabbitmq-env.conf. */
  async install(settings = ''): Promise<void> {
    await this.remove();
    await this.shell(`cp -a /usr/lib/rabbitmq/lib/rabbitmq_server-* rabbitmq
sed -i 's/^SYS_PREFIX=.*/SYS_PREFIX=\${RABBITMQ_HOME}/' rabbitmq/sbin/rabbitmq-defaults
sed -i '1i export RABBITMQ_HOME=~/rabbitmq' .bashrc
mkdir -p rabbitmq/etc/rabbitmq && cd rabbitmq/etc/rabbitmq
printf '%s\\n' NODENAME=${this.user} NODE_PORT=${5672 + this.offset} '${settings}' >rabbitmq-env.conf
printf '%s\\n' 'loopback_users = none' 'management.tcp.port = ${15672 + this.offset}' >rabbitmq.conf
echo '[rabbitmq_management].' >enabled_plugins
cd && RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none' rabbitmq/sbin/rabbitmq-server -detached`);
  }

  /** Runs shell lines as the owner, in the home directory. Returns their output, and throws if one fails. */
  async shell(lines: string): Promise<string> {
    const argv = ['runuser', '-u', this.user, '--', 'env', `--chdir=${this.home}`, 'sh', '-ec', lines];
    const { code, stdout, stderr } = await this.host.run(argv);
    if (code !== 0) throw new Error(`${this.node}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Empty if the broker is down. */
  pid(): Promise<string> {
    return this.shell(`pgrep -u ${this.user} -f '^[^ ]*beam.* -s rabbit boot' || true`);
  }

  /** Kills the broker and removes its files. */
  async remove(): Promise<void> {
    const pid = await this.pid();
    await this.shell(`${pid === '' ? '' : `kill -KILL ${pid}; while [ -e /proc/${pid}/exe ]; do sleep 0.1; done`}
sed -i /RABBITMQ_HOME/d .bashrc
rm -rf rabbitmq data .erlang.cookie .local/state/rabbitctl`);
  }
}
