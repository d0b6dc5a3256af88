import type { LabHost } from './lab-host.ts';
import { until } from './until.ts';

/** AMQP and the HTTP API of a second broker on a host. */
export const secondPorts = { amqp: 5673, management: 15673 } as const;

/** `rabbit_2@mq3`. */
export const secondNode = ({ name }: LabHost): string => `rabbit_2@${name}`;

const settings = [
  ...['RABBITMQ_NODENAME=rabbit_2', `RABBITMQ_NODE_PORT=${secondPorts.amqp}`],
  `RABBITMQ_SERVER_START_ARGS=-rabbitmq_management listener [{port,${secondPorts.management}}]`,
];

/** The second broker's limit of open files. It differs from every default. */
export const secondFileLimit = 4001;

/** Starts the second broker without systemd; needs root. */
export const secondStartArgv = [
  ...['runuser', '-u', 'rabbitmq', '--', 'prlimit', `--nofile=${secondFileLimit}`],
  ...['env', '--chdir=/', ...settings, '/usr/lib/rabbitmq/bin/rabbitmq-server', '-detached'],
];

export const secondUnit = 'rabbitmq-second.service';

const serviceScript = `
cat > /etc/systemd/system/${secondUnit} <<'END'
[Service]
Type=notify
NotifyAccess=all
User=rabbitmq
WorkingDirectory=/var/lib/rabbitmq
TimeoutStartSec=600
LimitNOFILE=${secondFileLimit}
Environment=${settings.map((setting) => `"${setting}"`).join(' ')}
ExecStart=/usr/lib/rabbitmq/bin/rabbitmq-server
END
systemctl daemon-reload && systemctl start ${secondUnit}
`;

/** Starts a second broker on a host, directly or as a separate systemd service. */
export async function startSecondBroker(host: LabHost, { asService = false } = {}): Promise<string> {
  const node = secondNode(host);
  await removeSecondBroker(host);
  const started = await host.run(asService ? ['sh', '-c', serviceScript] : secondStartArgv);
  if (started.code !== 0) throw new Error(`${node} is not started: ${started.stderr}`);
  await until(`${node} to run`, async () => (await second(host, 'await_startup')).code === 0);
  return node;
}

/** Runs rabbitmqctl on the second broker. Does not throw on a non-zero exit code. */
export const second = (host: LabHost, ...argv: readonly string[]) => host.ctl('-n', secondNode(host), ...argv);

/** Kills the second broker, even while it boots, and removes its data. */
export async function removeSecondBroker(host: LabHost): Promise<void> {
  const { code, stderr } = await host.run(['sh', '-c', removeScript, 'sh', secondNode(host)]);
  if (code !== 0) throw new Error(`${secondNode(host)} is not removed: ${stderr}`);
}

const removeScript = `
for pid in $(pgrep -x beam.smp); do
  if ls -l "/proc/$pid/fd" | grep -qF "/$1"; then kill -KILL "$pid"; fi
done
if [ -e /etc/systemd/system/${secondUnit} ]; then
  systemctl stop ${secondUnit}; systemctl reset-failed ${secondUnit}
  rm /etc/systemd/system/${secondUnit}; systemctl daemon-reload
fi
data=/var/lib/rabbitmq/mnesia/$1
rm -rf "$data" "$data"-* "$data".pid "/var/lib/rabbitctl/brokers/$1" "/var/lib/rabbitctl/brokers/$1.service"
`;
