import { NodeToolCommand } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';

export default class ResolverInfo extends NodeToolCommand<typeof ResolverInfo> {
  static override readonly section = 'configuration';
  static override summary = 'Shows how the node resolves host names';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { offline: flag('show the settings of the node tool, without contacting the node') };
  static override examples = ['rabbitctl -n rabbit@mq1 resolver_info'];
}
