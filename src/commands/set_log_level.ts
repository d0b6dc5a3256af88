import { NodeToolCommand } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';

const levels = ['debug', 'info', 'notice', 'warning', 'error', 'critical', 'alert', 'emergency', 'none'];

export default class SetLogLevel extends NodeToolCommand<typeof SetLogLevel> {
  static override readonly section = 'configuration';
  static override summary = 'Sets the log level of the node, until it restarts';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = { log_level: text(levels.join(', ')) };
  static override examples = ['rabbitctl -n rabbit@mq1 set_log_level debug'];

  override validate(): void {
    const { log_level } = this.args;
    if (!levels.includes(log_level))
      throw new UsageError(`level ${log_level} is not supported. Try one of ${levels.join(', ')}`, { exitCode: 69 });
  }
}
