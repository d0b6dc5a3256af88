import { NodeToolCommand } from '../cli/base-command.ts';
import { boundVhost, flag, text } from '../cli/flags/input.ts';

export default class Exec extends NodeToolCommand<typeof Exec> {
  static override readonly section = 'operations';
  static override summary = 'Runs Elixir code in the node tool';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { elixir_expression: text('Elixir code') };
  static override flags = { vhost: boundVhost, offline: flag('do not contact the node') };
  static override examples = ["rabbitctl -n rabbit@mq1 exec 'node()'"];
}
