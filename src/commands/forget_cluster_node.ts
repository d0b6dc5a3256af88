import { explainName, findRemainingMember, forgettingLosses } from '../changes/forget-node.ts';
import { NodeToolCommand } from '../cli/base-command.ts';
import { leavesNodeOpen } from '../cli/connecting/connect.ts';
import { withFailureHint } from '../cli/fallback/node-tool.ts';
import { flag, text } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { invokedTool } from '../cli/process/program.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ForgetClusterNode extends NodeToolCommand<typeof ForgetClusterNode> {
  static override readonly section = 'cluster_management';
  static override summary = 'Removes a stopped node from the cluster';
  static override description =
    'The node can return only after a reset. The command stops if a queue would lose its only copy or its majority, and --dry-run names those queues. `remove-node` also moves the replicas of a running node first.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static readonly choosesNode = { unless: 'offline' };
  static override showsDryRun = true;
  static override args = {
    member: text('full name of the node to remove'),
  };
  static override flags = {
    offline: flag('edit the database of the target node while it is also stopped'),
    ...ifExists('node'),
    ...allowMessageLoss,
  };
  static override examples = [
    'rabbitctl forget_cluster_node rabbit@mq3 --dry-run',
    'rabbitctl -n rabbit@mq1 forget_cluster_node rabbit@mq3',
  ];

  override async run(): Promise<Result> {
    const { args, flags, settings, cluster, acceptSideEffects, note } = this.context;
    const isDryRun = flags['dry-run'];
    // Its answer would be "ok", as if the node were forgotten.
    const skipsTool = isDryRun && flags.output !== undefined;
    if (invokedTool() !== undefined) return skipsTool ? nothing : this.nodeTool();

    const node = leavesNodeOpen(settings) ? await findRemainingMember(cluster, args.member) : this.node;
    const request = { node, member: args.member, isOffline: flags.offline === true };
    const tool = this.nodeTool({ node });
    await acceptSideEffects(() => forgettingLosses(request));
    // --dry-run and --if-exists turn the refusal of a wrong name into a success.
    if (isDryRun || (flags['if-exists'] && !args.member.includes('@'))) {
      const hint = await explainName(request);
      if (hint !== undefined) note(hint);
    }
    return skipsTool ? nothing : withFailureHint(tool, note, (output) => explainName(request, output));
  }
}
