import type { Finished } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { membersAt } from '../lab/management.ts';

/** Returns the stdout of rabbitmqctl on the host. Throws on a non-zero exit code. */
export async function toolSays(host: LabHost, ...argv: readonly string[]): Promise<string> {
  return outputOf(`${host.name}: rabbitmqctl ${argv.join(' ')}`, await host.ctl(...argv));
}

export function outputOf(what: string, { stdout, stderr, code }: Finished): string {
  if (code !== 0) throw new Error(`${what} ended with ${code}: ${(stderr || stdout).trim()}`);
  return withoutEscapes(stdout);
}

/** Up to 3.12 the node tools print bold titles into pipes too; rabbitctl does not. */
export const withoutEscapes = (text: string): string => text.replaceAll(/\u001b\[[0-9;]*m/g, '');

export async function members(host: LabHost): Promise<readonly string[]> {
  return (await status(host)).disk.toSorted();
}

export async function runningMembers(host: LabHost): Promise<readonly string[]> {
  return (await status(host)).running.toSorted();
}

/** Another running member of the host's cluster, or else the host. Scenes keep their queues there, away from the node that rabbitctl asks. */
export async function peerOf({ hosts }: Lab, host: LabHost): Promise<LabHost> {
  const running = await runningMembers(host);
  return hosts.find(({ node }) => node !== host.node && running.includes(node)) ?? host;
}

/** Makes exactly these two hosts a cluster, unless they already are one. */
export async function ensureCluster(first: LabHost, second: LabHost): Promise<void> {
  const wanted = String([first.node, second.node].toSorted());
  const seen = await Promise.all([runningMembers(first), members(second)]).catch(() => []);
  if (seen.length > 0 && seen.every((names) => String(names) === wanted)) return dropBacklogs(first);
  await ensureAlone(first, second);
  await dropBacklogs(first);
  // join_cluster resets the node. A reset before it would damage a node of 4.2.
  for (const step of [['stop_app'], ['join_cluster', first.node], ['start_app']]) await toolSays(second, ...step);
  await second.awaitBroker();
}

/** Deletes the queues in which earlier tests have left messages that would block a stop. */
export async function dropBacklogs(...hosts: readonly LabHost[]): Promise<void> {
  const drop = `[catch rabbit_amqqueue:delete(Q, false, false, <<"test">>) || Q <- rabbit_amqqueue:list(),
    amqqueue:get_type(Q) =:= rabbit_classic_queue,
    [{_, All}, {_, Kept}] <- [catch rabbit_amqqueue:info(Q, [messages, messages_persistent])], All > Kept], ok.`;
  await Promise.all(hosts.map((host) => toolSays(host, 'eval', drop)));
}

/** Resets each host unless it is a single-node cluster. A single node keeps its data. */
export async function ensureAlone(...hosts: readonly LabHost[]): Promise<void> {
  await Promise.all(
    hosts.map(async (host) => {
      const alone = await members(host).then(
        (names) => names.length === 1,
        () => false,
      );
      if (!alone) await host.reset();
    }),
  );
}

interface Status {
  readonly disk: readonly string[];
  readonly running: readonly string[];
}

/** Asks over HTTP, because a node tool costs a second of CPU time. Falls back to the tool if HTTP fails. */
async function status(host: LabHost): Promise<Status> {
  const nodes = await membersAt(host.address).catch(() => undefined);
  if (nodes === undefined) {
    const { disk_nodes, running_nodes } = JSON.parse(await toolSays(host, 'cluster_status', '--formatter', 'json'));
    return { disk: disk_nodes, running: running_nodes };
  }
  const names = (those: typeof nodes) => those.map(({ name }) => name);
  return {
    disk: names(nodes.filter(({ type }) => type === 'disc')),
    running: names(nodes.filter((node) => node.running)),
  };
}
