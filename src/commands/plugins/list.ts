import { NodeToolCommand } from '../../cli/base-command.ts';
import { flag, optional, text } from '../../cli/flags/input.ts';
import { DataError } from '../../errors.ts';

export default class PluginsList extends NodeToolCommand<typeof PluginsList> {
  static override readonly section = 'plugin_management';
  static override summary = 'Lists the plugins, and which of them are enabled';
  static override readonly tool = 'rabbitmq-plugins';
  static override paged = true;
  static override readonly toolFormatter = 'plugins';
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { pattern: optional(text('part of a plugin name, or a regular expression')) };
  static override flags = {
    verbose: flag('show all details', 'v'),
    minimal: flag('show names only', 'm'),
    enabled: flag('only explicitly enabled plugins', 'E'),
    'implicitly-enabled': flag('include plugins enabled as dependencies', 'e'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 plugins list'];

  override validate(): void {
    const { verbose, minimal } = this.flags;
    if (verbose && minimal) throw new DataError('Bad argument: Cannot set both verbose and minimal');
  }
}
