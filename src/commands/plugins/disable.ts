import { NodeToolCommand } from '../../cli/base-command.ts';
import { flag, words } from '../../cli/flags/input.ts';
import { changeModeFlags, checkOnlineOffline, checkPluginSelection } from '../../cli/flags/plugins.ts';

export default class PluginsDisable extends NodeToolCommand<typeof PluginsDisable> {
  static override readonly section = 'plugin_management';
  static override summary = 'Disables plugins on the node, and the plugins that depend on them';
  static override description =
    "Clients of a plugin's protocol are disconnected, its shovels or links stop, and exchanges of its types no longer route. Without rabbitmq_management, rabbitctl reaches the node only over SSH. `plugins enable` undoes this, and `plugins list` shows what is enabled.";
  static override readonly tool = 'rabbitmq-plugins';
  static override risky = true;
  static override readonly toolFormatter = 'plugins';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { plugin: words('names of plugins; omit with --all') };
  static override flags = {
    ...changeModeFlags,
    all: flag('disable all plugins'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 plugins disable rabbitmq_shovel'];

  override validate(): void {
    const { plugin } = this.args;
    checkPluginSelection(plugin, this.flags.all);
    checkOnlineOffline(this.flags);
  }
}
