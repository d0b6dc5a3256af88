import { NodeToolCommand } from '../../cli/base-command.js';
import { askedWhere, checkWhere } from '../../cli/plugins-input.js';

export default class PluginsDirectories extends NodeToolCommand<typeof PluginsDirectories> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the plugin directories and the enabled plugins file of the node';
  static override readonly tool = 'rabbitmq-plugins';
  static override readonly about = 'node';
  static override allNodes = true;
  static override flags = askedWhere;
  static override examples = ['rabbitctl -n rabbit@mq1 plugins directories'];

  override validate(): void {
    checkWhere(this.flags);
  }
}
