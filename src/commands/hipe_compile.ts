import { NodeToolCommand } from '../cli/base-command.js';
import { text } from '../cli/input.js';

export default class HipeCompile extends NodeToolCommand<typeof HipeCompile> {
  static override readonly section = 'deprecated';
  static override summary = 'Does nothing any more; gone since 4.0';
  static override readonly tool = 'rabbitmqctl';
  static override args = { directory: text('directory on the machine of the node') };
  static override examples = ['rabbitctl hipe_compile /tmp/rabbit-hipe/ebin'];
}
