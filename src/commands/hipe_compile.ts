import { NodeToolCommand } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';

export default class HipeCompile extends NodeToolCommand<typeof HipeCompile> {
  static override readonly section = 'deprecated';
  static override summary = 'Does nothing; removed in 4.0';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override args = { directory: text("directory on the node's machine") };
  static override examples = ['rabbitctl hipe_compile /tmp/rabbit-hipe/ebin'];
}
