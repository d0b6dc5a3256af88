import { NodeToolCommand } from '../cli/base-command.ts';
import type { Result } from '../format/result.ts';

export default class RemoteShell extends NodeToolCommand<typeof RemoteShell> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Opens an Erlang shell on the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override takesOutput = false;
  static override endless = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 remote_shell'];

  override async run(): Promise<Result> {
    return this.nodeTool({ terminal: this.context.onTerminal });
  }
}
