import { NodeToolCommand } from '../../cli/base-command.ts';
import { text, words } from '../../cli/flags/input.ts';
import { checkOnlineOffline, readModeFlags } from '../../cli/flags/plugins.ts';

export default class PluginsIsEnabled extends NodeToolCommand<typeof PluginsIsEnabled> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when one of the plugins is not enabled on the node';
  static override readonly tool = 'rabbitmq-plugins';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { plugin1: text('name of a plugin'), plugins: words('more plugin names') };
  static override flags = readModeFlags;
  static override examples = ['rabbitctl -n rabbit@mq1 plugins is_enabled rabbitmq_management'];

  override validate(): void {
    checkOnlineOffline(this.flags);
  }
}
