import { NodeToolCommand } from '../cli/base-command.js';
import { integer } from '../cli/flags/input.js';
import { hideInLog } from '../cli/support/log-lines.js';
import { type Result, value } from '../format/result.js';
import { hideSecrets } from '../hide-secrets.js';

export default class LogTail extends NodeToolCommand<typeof LogTail> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = "Shows the last lines of the node's log";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { number: integer('number of lines', undefined, 'N') };
  static override examples = ['rabbitctl -n rabbit@mq1 log_tail'];

  override async run(): Promise<Result> {
    const { node, settings, outputFormat } = this.context;
    const { containerWithLog, lastConsoleLines } = await import('../cluster/console-log.js');
    const container = settings.apiOnly.value ? undefined : await containerWithLog(node);
    if (container === undefined) return hideInLog(this.nodeTool());
    const text = await lastConsoleLines(container, this.flags.number ?? 50);
    const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n').map(hideSecrets);
    return value(outputFormat === 'text' ? lines.join('\n') : lines);
  }
}
