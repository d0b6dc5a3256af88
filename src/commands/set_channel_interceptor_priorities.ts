import { NodeToolCommand } from '../cli/base-command.ts';
import { text, words } from '../cli/flags/input.ts';
import { DataError } from '../errors.ts';

export default class SetChannelInterceptorPriorities extends NodeToolCommand<typeof SetChannelInterceptorPriorities> {
  static override readonly section = 'configuration';
  static override summary = 'Sets the order of channel interceptors, until the node restarts';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = {
    interceptor: text('module name of the interceptor'),
    priority: words('integer, lowest runs first; more pairs may follow'),
  };
  static override examples = [
    'rabbitctl -n rabbit@mq2 set_channel_interceptor_priorities rabbit_sharding_interceptor 10',
  ];

  // A missing priority is not a usage error: rabbitmqctl exits with 65 for an incomplete pair and with 64 for no
  // arguments.
  override validate(): void {
    const { priority } = this.args;
    if (priority.length % 2 === 0)
      throw new DataError('Bad argument: each interceptor must be followed by its priority');
    const wrong = priority.find((word, at) => at % 2 === 0 && !/^[+-]?\d+$/.test(word));
    if (wrong !== undefined) throw new DataError(`Bad argument: priority "${wrong}" is not a whole number`);
  }
}
