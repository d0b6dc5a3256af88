import { type Needs, NodeToolCommand } from '../cli/base-command.ts';

export default class RefreshTrustStore extends NodeToolCommand<typeof RefreshTrustStore> {
  static override readonly section = 'plugin';
  static override summary = 'Reloads the trust store';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_trust_store' };
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 refresh_trust_store'];
}
