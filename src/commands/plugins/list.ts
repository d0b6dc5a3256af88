import { NodeToolCommand } from '../../cli/base-command.js';
import { flag, optional, text } from '../../cli/input.js';
import { DataError } from '../../errors.js';

export default class PluginsList extends NodeToolCommand<typeof PluginsList> {
  static override readonly section = 'plugin_management';
  static override summary = 'Lists the plugins, and which of them are enabled';
  static override readonly tool = 'rabbitmq-plugins';
  static override readonly toolFormatter = 'plugins';
  static override readonly about = 'node';
  static override allNodes = true;
  static override args = { pattern: optional(text('part of their names, or a regular expression')) };
  static override flags = {
    verbose: flag('everything that is known of each', 'v'),
    minimal: flag('names alone', 'm'),
    enabled: flag('only those enabled by name', 'E'),
    'implicitly-enabled': flag('those that others need, too', 'e'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 plugins list'];

  override validate(): void {
    const { verbose, minimal } = this.flags;
    if (verbose && minimal) throw new DataError('Bad argument: Cannot set both verbose and minimal');
  }
}
