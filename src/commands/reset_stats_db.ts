import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { noOutput, nothing, type Result } from '../format/result.ts';

export default class ResetStatsDb extends BaseCommand<typeof ResetStatsDb> {
  static override readonly section = 'plugin';
  static override summary = 'Resets the statistics of the management plugin on one or all nodes';
  static override description =
    'Clients and messages are not affected. The history of rates cannot be brought back, and counts are missing from the management UI and the HTTP API for some seconds. `memory_breakdown` shows how much memory the statistics use.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator', plugin: 'rabbitmq_management_agent' };
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override flags = { all: flag('on every node') };
  static override examples = ['rabbitctl -n rabbit@mq1 reset_stats_db'];

  override banner(): Banner {
    return this.flags.all
      ? 'Resetting statistics database in all nodes'
      : `Resetting statistics database on node ${this.node.name}`;
  }

  async run(): Promise<Result> {
    const { node, flags, outputFormat } = this.context;
    await node.api.request('DELETE', flags.all ? path`reset` : path`reset/${node.name}`);
    return outputFormat === 'json' ? noOutput : nothing;
  }
}
