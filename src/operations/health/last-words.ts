import type { Node } from '../../cluster/cluster.js';
import { runAsRoot } from '../../ssh/as-root.js';
import { findBroker } from '../../ssh/broker-scripts.js';

/** Returns the tail of a broker's output: the systemd journal, then its newest log files. Throws the errors of `runAsRoot`. */
export async function lastWords({ host, name }: Pick<Node, 'host' | 'name'>): Promise<string> {
  return (await runAsRoot(host, ['sh', '-c', logScript, 'rabbitctl', name], { deadline: 30_000 })).stdout;
}

// $1 is the node name: other brokers on the machine have their own logs and services.
const logScript = `
node=$1
${findBroker}
find_broker
logs=$(ls -t "/var/log/rabbitmq/$node.log" "/var/log/rabbitmq/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || journalctl -u "$service" -o cat -n 60 --no-pager 2>/dev/null
for log in \${logs:-$(ls -t /var/log/rabbitmq/*.log 2>/dev/null | grep -v @ | head -2)}; do tail -n 60 "$log"; done
`;
