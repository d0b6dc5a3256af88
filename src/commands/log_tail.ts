import { NodeToolCommand } from '../cli/base-command.ts';
import { integer } from '../cli/flags/input.ts';
import { consoleTail, hideInLog } from '../cluster/log-lines.ts';
import type { Result } from '../format/result.ts';

export default class LogTail extends NodeToolCommand<typeof LogTail> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = "Shows the last lines of the node's log";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { number: integer('number of lines', undefined, 'N') };
  static override examples = ['rabbitctl -n rabbit@mq1 log_tail'];

  override async run(): Promise<Result> {
    return (await consoleTail(this.context, this.flags.number ?? 50)) ?? hideInLog(this.nodeTool());
  }
}
