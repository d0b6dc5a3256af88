import { NodeToolCommand } from '../../cli/base-command.ts';
import { checkOnlineOffline, readModeFlags } from '../../cli/flags/plugins.ts';

export default class PluginsDirectories extends NodeToolCommand<typeof PluginsDirectories> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the plugin directories and the enabled plugins file of the node';
  static override readonly tool = 'rabbitmq-plugins';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = readModeFlags;
  static override examples = ['rabbitctl -n rabbit@mq1 plugins directories'];

  override validate(): void {
    checkOnlineOffline(this.flags);
  }
}
