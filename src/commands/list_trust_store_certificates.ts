import { type Needs, NodeToolCommand } from '../cli/base-command.ts';

export default class ListTrustStoreCertificates extends NodeToolCommand<typeof ListTrustStoreCertificates> {
  static override readonly section = 'plugin';
  static override summary = 'Lists the certificates of the trust store';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_trust_store' };
  static override paged = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 list_trust_store_certificates'];
}
