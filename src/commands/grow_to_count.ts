import { NodeToolCommand } from '../cli/base-command.ts';
import { flag, option, text } from '../cli/flags/input.ts';
import { checkMembership, checkStrategy, membership } from '../cli/flags/queues.ts';
import { UsageError } from '../errors.ts';

export default class GrowToCount extends NodeToolCommand<typeof GrowToCount> {
  static override readonly section = 'cluster_management';
  static override summary = 'Grows quorum queues to the given number of replicas';
  static override readonly tool = 'rabbitmq-queues';
  static override readonly target = 'node';
  static override args = { node_count: text('number of replicas'), strategy: text('all or even') };
  static override flags = {
    'vhost-pattern': option('regular expression for virtual host names'),
    'queue-pattern': option('regular expression for queue names'),
    membership,
    'errors-only': flag('list only failures'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 grow_to_count 3 all'];

  override validate(): void {
    const { node_count, strategy } = this.args;
    checkStrategy(strategy);
    if (!/^\+?\d+$/.test(node_count) || Number(node_count) === 0)
      throw new UsageError(`node count '${node_count}' must be a whole number greater than 0.`);
    checkMembership(this.flags.membership);
  }
}
