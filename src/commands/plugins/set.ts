import { NodeToolCommand } from '../../cli/base-command.ts';
import { words } from '../../cli/flags/input.ts';
import { changeModeFlags, checkOnlineOffline } from '../../cli/flags/plugins.ts';

export default class PluginsSet extends NodeToolCommand<typeof PluginsSet> {
  static override readonly section = 'plugin_management';
  static override summary = 'Enables exactly these plugins on the node, and disables all others';
  static override readonly tool = 'rabbitmq-plugins';
  static override readonly toolFormatter = 'plugins';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { plugin: words('names of plugins; omit to disable all') };
  static override flags = changeModeFlags;
  static override examples = ['rabbitctl -n rabbit@mq1 plugins set rabbitmq_management rabbitmq_shovel'];

  override validate(): void {
    checkOnlineOffline(this.flags);
  }
}
