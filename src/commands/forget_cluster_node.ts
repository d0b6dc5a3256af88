import { NodeToolCommand } from '../cli/base-command.js';
import { leavesNodeOpen } from '../cli/connect.js';
import { flag, text } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { withFailureHint } from '../cli/node-tool.js';
import { invokedTool } from '../cli/program.js';
import { describeForgetting, explainName, type Forgetting, findRemainingMember } from '../cli/support/forget-node.js';
import { CheckFailed, UsageError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

export default class ForgetClusterNode extends NodeToolCommand<typeof ForgetClusterNode> {
  static override readonly section = 'cluster_management';
  static override summary = 'Removes a stopped node from the cluster, and deletes the queues that only it has';
  static override description =
    'Those queues and their messages cannot be brought back, and the node can return only after a reset. --dry-run names the queues that would lose their only copy or their majority. `remove-node` is safer, because it blocks in that case.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static readonly choosesNode = { unless: 'offline' };
  static override showsDryRun = true;
  static override args = {
    member: text(
      'full name of the node to remove; --dry-run lists the queues that lose their only copy or their majority',
    ),
  };
  static override flags = {
    offline: flag('edit the database of the target node while it is also stopped'),
    ...ifExists('node'),
  };
  static override examples = [
    'rabbitctl forget_cluster_node rabbit@mq3 --dry-run',
    'rabbitctl -n rabbit@mq1 forget_cluster_node rabbit@mq3',
  ];

  override async run(): Promise<Result> {
    const { args, flags, settings, cluster, interactive, onTerminal, note } = this.context;
    const isDryRun = flags['dry-run'];
    // Its answer would be "ok", as if the node were forgotten.
    const skipsTool = isDryRun && flags.output !== undefined;
    if (invokedTool() !== undefined) return skipsTool ? nothing : this.nodeTool();

    const node = leavesNodeOpen(settings) ? await findRemainingMember(cluster, args.member) : this.node;
    const request = { node, member: args.member, isOffline: flags.offline === true };
    const tool = this.nodeTool({ node });
    if (isDryRun) {
      note((await describeForgetting(request, Infinity)).text);
      return skipsTool ? nothing : tool;
    }
    // A script that names the node may have been started from a terminal.
    if ((settings.nodeGiven ? onTerminal : interactive) && !flags.yes) await this.#ask(request);
    // --if-exists turns the refusal of a short name into a success.
    if (flags['if-exists'] && !args.member.includes('@')) {
      const hint = await explainName(request);
      if (hint !== undefined) note(hint);
    }
    return withFailureHint(tool, note, (output) => explainName(request, output));
  }

  /** Throws UsageError unless the user agrees, and CheckFailed if the member runs. */
  async #ask(request: Forgetting): Promise<void> {
    const { member, node } = request;
    const { text: losses, obstacle } = await describeForgetting(request, 20);
    if (obstacle === 'stranger') return;
    // The node tool would refuse too, unless the member stops in the meantime.
    if (obstacle === 'running') throw new CheckFailed(`${member} was not forgotten`, { node: node.name, hint: losses });
    if (!(await this.context.confirm(`${losses}\nForget ${member}?`)))
      throw new UsageError('not forgotten: nothing was changed', { node: node.name });
  }
}
