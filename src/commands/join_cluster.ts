import { getOverview } from '../api/overview.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { withFailureHint } from '../cli/fallback/node-tool.ts';
import { flag, text } from '../cli/flags/input.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { isRunningViaTool } from '../cluster/discovery.ts';
import { prepareJoinWords } from '../cluster/prepare-join.ts';
import { findRealName } from '../cluster/real-name.ts';
import { headOf, hostOf, isLoopback } from '../config/addresses.ts';
import { asUnknown, CliError, DataError, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class JoinCluster extends BaseCommand<typeof JoinCluster> {
  static override readonly section = 'cluster_management';
  static override summary = 'Joins the node to the cluster of the given member';
  static override description =
    'The node gives up its own definitions and messages, which cannot be brought back. `add-node plan NODE` checks first what it would lose, and whether it can join.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool' };
  static override hasData = false;
  static override readonly target = 'node';
  static override args = { member: text('existing cluster member (node) to join') };
  static override flags = {
    disc: flag('join as a disc node (default)'),
    ram: flag('join as a RAM node, if the version supports it'),
  };
  static override examples = ['rabbitctl -n rabbit@mq2 join_cluster rabbit@mq1'];

  override validate(): void {
    const { disc, ram } = this.flags;
    if (disc && ram) throw new DataError('Bad argument: The node type must be either disc or ram.');
  }

  async run(): Promise<Result> {
    const { node, cluster, args, settings, interactive, confirm, note } = this.context;
    // Since 3.13 rabbitmqctl stops a running application without asking. Older versions refuse, so they need no
    // confirmation.
    if (interactive && !settings.apiOnly.value && (await restartsWithoutAsking(node))) {
      const confirmed = await confirm(
        `Joining ${args.member} stops RabbitMQ on ${node.name} and deletes all of its data. Continue?`,
      );
      if (!confirmed) throw new UsageError('not joined: nothing was changed', { node: node.name });
    }
    const join = withFailureHint(
      this.nodeTool(),
      note,
      (output) =>
        shortNameHint(node.name, args.member, cluster.listedNames) ??
        joinFailureHint(cluster, node, args.member, output),
    );
    return {
      ...join,
      start: async (sink) => {
        const isPrepared = await prepareJoin(node, settings.timeout.value ?? 60, this.context.signal);
        const code = await join.start(sink);
        if (code === 0 && !isPrepared) note(unpreparedWarning(node.name));
        return code;
      },
    };
  }
}

/** Returns false if it failed: a sudoers line may allow join_cluster but not eval. The join reports any other cause. */
async function prepareJoin(node: Node, seconds: number, signal: AbortSignal): Promise<boolean> {
  const deadline = (seconds + 15) * 1000;
  return (await node.tool('rabbitmqctl', prepareJoinWords, { deadline, signal }).catch(asUnknown))?.code === 0;
}

const unpreparedWarning = (node: string): string =>
  `warning: ${node} could not be prepared for the join, because rabbitmqctl eval failed or is not permitted. Before 4.3, a node with Khepri that was reset and then joined may fail at its next restart. Check it with a login that has root: ${commandToType('doctor', [node])}`;

/** The node tool takes a word without `@` for a node on its own host, although `-n` takes it for a host. */
function shortNameHint(node: string, member: string, configured: readonly string[] = []): string | undefined {
  if (member.includes('@')) return undefined;
  const named = configured.filter((name) => name !== node && `${hostOf(name)}.`.startsWith(`${member}.`));
  const [only] = named;
  if (only === undefined || named.length > 1) return undefined;
  return `${member} is named ${only}: ${commandToType('join_cluster', [only], { node })}`;
}

/** Returns a hint if the node could not reach the member, or undefined if the node tool's message is enough. */
async function joinFailureHint(cluster: Cluster, joining: Node, member: string, output: string) {
  const node = joining.name;
  const isOwnMachine = isLoopback(hostOf(member)) && !isLoopback(hostOf(node));
  if (!isOwnMachine && !unreached.test(output)) return undefined;
  const name = isOwnMachine ? `${headOf(member)}@${hostOf(node)}` : await findRealName(cluster, member, [joining]);
  if (name === node) return `${member} is ${node} itself. Specify a different node that is already a member.`;
  if (name !== undefined) return `${member} is named ${name}: ${commandToType('join_cluster', [name], { node })}`;
  if (/node_name, :short/.test(output))
    return `${node} has a short name, so it cannot reach a name with an address or dots. Give the name that the member has, such as ${headOf(member)}@mq1.`;
  return `${node} cannot reach ${member}. To find out why: ${commandToType('doctor', [node, member])}`;
}

const unreached = /noconnection|nodedown|[Cc]ookie|unable to connect|not responding|cannot_discover_cluster|:node_name/;

/** 3.13 and later delete the data of a running application, with either metadata store; older versions refuse. */
async function restartsWithoutAsking(node: Node): Promise<boolean> {
  const { rabbitmq } = (await isRunning(node)) ? await node.version() : { rabbitmq: undefined };
  return rabbitmq !== undefined && hasFeature(rabbitmq, 'join_restarts_application');
}

/** Asks the node tool if HTTP fails: the node may be stopped, its port unreachable or the login refused. */
async function isRunning(node: Node): Promise<boolean> {
  try {
    await getOverview(node.api);
    return true;
  } catch (error) {
    if (error instanceof CliError) return isRunningViaTool(node);
    throw error;
  }
}
