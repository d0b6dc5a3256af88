import type { Node } from '../../cluster/cluster.js';
import { runAsRoot } from '../../ssh/as-root.js';
import { findBroker } from '../../ssh/broker-scripts.js';

/** The end of what a node's broker wrote: systemd's journal, then its newest log files. Throws what `runAsRoot` throws. */
export async function lastWords({ host, name }: Pick<Node, 'host' | 'name'>): Promise<string> {
  return (await runAsRoot(host, ['sh', '-c', logScript, 'rabbitctl', name], { deadline: 30_000 })).stdout;
}

// $1 is the node: another broker of the machine has logs and a service of its own.
const logScript = `
node=$1
${findBroker}
find_broker
logs=$(ls -t "/var/log/rabbitmq/$node.log" "/var/log/rabbitmq/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || journalctl -u "$service" -o cat -n 60 --no-pager 2>/dev/null
for log in \${logs:-$(ls -t /var/log/rabbitmq/*.log 2>/dev/null | grep -v @ | head -2)}; do tail -n 60 "$log"; done
`;
