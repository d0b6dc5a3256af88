import { randomBytes } from 'node:crypto';
import { type QueueReport, startTraffic } from '../traffic/traffic.ts';
import type { DemoCluster } from './demo-cluster.ts';
import { Shell } from './shell.ts';

/** In a pipe, a run prints every step unless it is told otherwise. */
const brief = process.stderr.isTTY && process.env.TERM !== 'dumb' ? '' : ' --progress brief';

/** Clusters three nodes, upgrades them under traffic, and removes one. Throws at the first unexpected result. */
export async function tellStory(cluster: DemoCluster): Promise<void> {
  const password = randomBytes(12).toString('hex');
  const shell = new Shell(cluster.binDirectory, { PASSWORD: password });
  const { nodes, addresses, rollingRun } = cluster;
  const [one, two, three] = nodes;
  const showRunning = (...running: readonly string[]) =>
    shell.run(
      "rabbitctl cluster_status | sed -n '/^Running Nodes/,/^Versions/p' | grep @",
      new RegExp(`^${running.join('\n')}\n$`),
    );

  shell.say(`${cluster.description} Two of them join the first.`);
  for (const node of [two, three]) {
    await shell.run(`rabbitctl -q -n ${node} stop_app`);
    await shell.run(`rabbitctl -n ${node} reset`, /Resetting node/);
    await shell.run(`rabbitctl -n ${node} join_cluster ${one}`, /Clustering node/);
    await shell.run(`rabbitctl -q -n ${node} start_app`);
  }

  shell.say('The status of the cluster as text, as an Erlang term and as JSON.');
  await showRunning(...nodes);
  await shell.run('rabbitctl cluster_status --formatter erlang | sed 8q', /\{/);
  await shell.run('rabbitctl cluster_status -o json | sed 8q', /^\{/);

  shell.say('A virtual host, a user and a policy for an application.');
  await shell.run('rabbitctl -q add_vhost shop');
  await shell.run('echo "$PASSWORD" | rabbitctl -q add_user alice');
  await shell.run("rabbitctl -q set_permissions -p shop alice '.*' '.*' '.*'");
  await shell.run(`rabbitctl set_policy -p shop limit '^orders$' '{"max-length":1000000}'`, /Setting policy/);
  await shell.run('rabbitctl -q list_policies -p shop', /shop\tlimit\t/);

  shell.say(
    'The application publishes numbered messages with confirms and consumes them, while each node restarts in turn.',
  );
  const queues = [{ name: 'orders', arguments: { 'x-queue-type': 'quorum' } }];
  const traffic = await startTraffic({ addresses, username: 'alice', password, vhost: 'shop', queues });
  const [rolled] = await Promise.allSettled([shell.run(rollingRun.line + brief)]);
  const [report] = (await traffic.stop()) as [QueueReport];
  if (rolled.status === 'rejected') throw rolled.reason;
  const { confirmed, missing, duplicates, longestGap } = report;
  shell.say(
    `${confirmed} messages were confirmed: ${missing.length} lost, ${duplicates} delivered twice. The longest pause between two confirms was ${longestGap} ms.`,
  );
  if (missing.length > 0) throw new Error(`confirmed messages are lost: ${missing.slice(0, 10).join(', ')}`);
  const upgraded = nodes.map((node) => `${node}: RabbitMQ ${rollingRun.version}\\b`);
  await shell.run("rabbitctl cluster_status | grep ': RabbitMQ '", new RegExp(upgraded.join('.*'), 's'));

  shell.say(`${three} leaves the cluster.`);
  await shell.run(`rabbitctl -q -n ${three} stop_app`);
  await shell.run(`rabbitctl -n ${one} forget_cluster_node ${three}`, /Removing node/);
  await showRunning(one, two);
}
