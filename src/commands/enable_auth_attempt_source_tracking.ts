import { NodeToolCommand } from '../cli/base-command.ts';

export default class EnableAuthAttemptSourceTracking extends NodeToolCommand<typeof EnableAuthAttemptSourceTracking> {
  static override readonly section = 'configuration';
  static override summary = 'Starts tracking the source of login attempts';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 enable_auth_attempt_source_tracking'];
}
