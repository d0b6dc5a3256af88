import { NodeToolCommand } from '../cli/base-command.ts';
import { seconds } from '../cli/flags/input.ts';

export default class RuntimeThreadStats extends NodeToolCommand<typeof RuntimeThreadStats> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows activity statistics of the runtime threads';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly toolFormatter = 'msacc';
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { 'sample-interval': seconds('seconds to measure for', undefined, 'i') };
  static override examples = ['rabbitctl -n rabbit@mq1 runtime_thread_stats'];
}
