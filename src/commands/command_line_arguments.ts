import { NodeToolCommand } from '../cli/base-command.ts';

export default class CommandLineArguments extends NodeToolCommand<typeof CommandLineArguments> {
  static override readonly section = 'configuration';
  static override summary = "Shows the command-line arguments of the node's runtime";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 command_line_arguments'];
}
