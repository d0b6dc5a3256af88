import { NodeToolCommand } from '../cli/base-command.ts';
import { boundVhost, text } from '../cli/flags/input.ts';

export default class EvalFile extends NodeToolCommand<typeof EvalFile> {
  static override readonly section = 'operations';
  static override summary = 'Runs a file of Erlang code on the node';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { file_path: text("file on the node's machine, readable by the rabbitmq user") };
  static override flags = { vhost: boundVhost };
  static override examples = ['rabbitctl -n rabbit@mq1 eval_file check.erl'];
}
