import { NodeToolCommand } from '../cli/base-command.js';
import { option, seconds } from '../cli/flags/input.js';
import type { Result } from '../format/result.js';

export default class ConsumeEventStream extends NodeToolCommand<typeof ConsumeEventStream> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Streams internal events of the node until Ctrl-C';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = {
    duration: seconds('seconds to stream for', undefined, 'd'),
    pattern: option('regular expression for event types'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 consume_event_stream'];

  // A timeout from the environment or the config file does not apply to an endless command.
  override async run(): Promise<Result> {
    return this.nodeTool({ endless: true });
  }
}
