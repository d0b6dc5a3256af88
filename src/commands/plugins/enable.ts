import { NodeToolCommand } from '../../cli/base-command.ts';
import { flag, words } from '../../cli/flags/input.ts';
import { changeModeFlags, checkOnlineOffline, checkPluginSelection } from '../../cli/flags/plugins.ts';

export default class PluginsEnable extends NodeToolCommand<typeof PluginsEnable> {
  static override readonly section = 'plugin_management';
  static override summary = 'Enables plugins and their dependencies on the node';
  static override readonly tool = 'rabbitmq-plugins';
  static override readonly toolFormatter = 'plugins';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { plugin: words('names of plugins; omit with --all') };
  static override flags = {
    ...changeModeFlags,
    all: flag('enable all available plugins'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 plugins enable rabbitmq_shovel'];

  override validate(): void {
    const { plugin } = this.args;
    checkPluginSelection(plugin, this.flags.all);
    checkOnlineOffline(this.flags);
  }
}
