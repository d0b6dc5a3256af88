import { NodeToolCommand } from '../cli/base-command.ts';

export default class DisableAuthAttemptSourceTracking extends NodeToolCommand<typeof DisableAuthAttemptSourceTracking> {
  static override readonly section = 'configuration';
  static override summary = 'Stops tracking the source of login attempts';
  static override description =
    'Clients notice nothing. `enable_auth_attempt_source_tracking` starts the tracking again, and `list_node_auth_attempt_stats --by-source` shows what it has counted.';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 disable_auth_attempt_source_tracking'];
}
