import { NodeToolCommand } from '../cli/base-command.ts';
import { seconds } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';

export default class Observer extends NodeToolCommand<typeof Observer> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows live runtime activity of the node; press q to quit';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override takesOutput = false;
  static override endless = true;
  static override readonly target = 'node';
  static override flags = { interval: seconds('seconds between updates', undefined, 'i') };
  static override examples = ['rabbitctl -n rabbit@mq1 observer'];

  override async run(): Promise<Result> {
    return this.nodeTool({ terminal: this.context.onTerminal });
  }
}
