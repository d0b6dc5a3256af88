import { NodeToolCommand } from '../cli/base-command.ts';

export default class CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync extends NodeToolCommand<
  typeof CheckIfNewQuorumQueueReplicasHaveFinishedInitialSync
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails while a new replica on the node has not caught up';
  static override readonly tool = 'rabbitmq-queues';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_if_new_quorum_queue_replicas_have_finished_initial_sync'];
}
