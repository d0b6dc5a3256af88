import { NodeToolCommand } from '../cli/base-command.ts';

export default class TlsVersions extends NodeToolCommand<typeof TlsVersions> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the TLS versions that the node supports';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 tls_versions'];
}
