import { NodeToolCommand } from '../cli/base-command.js';
import type { Result } from '../format/result.js';

export default class RemoteShell extends NodeToolCommand<typeof RemoteShell> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Opens an Erlang shell on the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 remote_shell'];

  override async run(): Promise<Result> {
    return this.nodeTool({ endless: true, terminal: this.context.onTerminal });
  }
}
