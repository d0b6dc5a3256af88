import { NodeToolCommand } from '../cli/base-command.ts';
import { option, seconds } from '../cli/flags/input.ts';

export default class ConsumeEventStream extends NodeToolCommand<typeof ConsumeEventStream> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Streams internal events of the node until Ctrl-C';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override endless = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = {
    duration: seconds('seconds to stream for', undefined, 'd'),
    pattern: option('regular expression for event types'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 consume_event_stream'];
}
