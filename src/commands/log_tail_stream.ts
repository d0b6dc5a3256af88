import { NodeToolCommand } from '../cli/base-command.ts';
import { seconds } from '../cli/flags/input.ts';
import { consoleStream, hideInLog } from '../cluster/log-lines.ts';
import type { Result } from '../format/result.ts';

export default class LogTailStream extends NodeToolCommand<typeof LogTailStream> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = "Streams the node's log until Ctrl-C";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override endless = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { duration: seconds('seconds to stream for', undefined, 'd') };
  static override examples = ['rabbitctl -n rabbit@mq2 log_tail_stream --duration 60'];

  override async run(): Promise<Result> {
    return hideInLog((await consoleStream(this.context, this.flags.duration)) ?? this.nodeTool());
  }
}
