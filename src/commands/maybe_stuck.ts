import { NodeToolCommand } from '../cli/base-command.ts';

export default class MaybeStuck extends NodeToolCommand<typeof MaybeStuck> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists Erlang processes of the node that may be stuck';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 maybe_stuck'];
}
