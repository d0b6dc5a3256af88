import { NodeToolCommand } from '../cli/base-command.ts';

export default class StartApp extends NodeToolCommand<typeof StartApp> {
  static override readonly section = 'node_management';
  static override summary = 'Starts the RabbitMQ application but leaves the runtime (Erlang VM) as it is';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq2 start_app'];
}
