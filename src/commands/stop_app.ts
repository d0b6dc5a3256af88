import { NodeToolCommand } from '../cli/base-command.js';

export default class StopApp extends NodeToolCommand<typeof StopApp> {
  static override readonly section = 'node_management';
  static override summary = 'Stops the RabbitMQ application, leaving the runtime (Erlang VM) running';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq2 stop_app'];
}
