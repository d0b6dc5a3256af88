import { listShovels } from '../api/links.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { mapsAsRows } from '../cli/rows-over-http.js';
import { hasFeature } from '../cluster/capabilities.js';
import { shovelFields } from '../cluster/columns/shovels-and-federation.js';
import { fallBackIfPluginDisabled } from '../cluster/fallback.js';
import type { Result } from '../format/result.js';

export default class ShovelStatus extends BaseCommand<typeof ShovelStatus> {
  static override readonly section = 'plugin';
  static override summary = 'Shows the shovels running on the node; since 3.13.2, on all nodes';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override repeatable = true;
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl -n rabbit@mq1 shovel_status'];

  override banner(): Banner {
    return `Shovel status on node ${this.node.name}`;
  }

  async run(): Promise<Result> {
    const { node } = this.context;
    const all = await fallBackIfPluginDisabled('rabbitmq_shovel_management', listShovels(node.api));
    const { rabbitmq } = await this.version();
    const shovels = hasFeature(rabbitmq, 'shovel_status_of_cluster')
      ? all
      : all.filter((shovel) => shovel.node === node.name);
    return mapsAsRows(
      shovels.map((shovel) => shovelFields(shovel, rabbitmq)),
      this.context,
    );
  }
}
