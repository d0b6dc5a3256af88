import { healthCheckIfSupported } from '../api/health.ts';
import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { CheckFailed, NotOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { listenerJson, localListenersOrEmpty, normaliseProtocol } from '../status/listeners.ts';

export default class CheckProtocolListener extends BaseCommand<typeof CheckProtocolListener> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when the node has no listener for the given protocol';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { protocol: text('amqp, amqps, mqtt, stomp, http, stream, …') };
  static override examples = ['rabbitctl -n rabbit@mq1 check_protocol_listener amqp'];

  override banner(): Banner {
    return `Asking node ${this.node.name} if there's an active listener for protocol ${this.args.protocol} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    const { protocol: protocolArg } = this.args;
    const protocol = normaliseProtocol(protocolArg);
    // Since 4.1.1 the server reads a comma as "any of these", and it fails on non-ASCII characters. No protocol name
    // contains either.
    const safeProtocol = protocolArg.replace(/[^ -~]|,/g, '?');
    const verdict = await healthCheckIfSupported(node.api, path`health/checks/protocol-listener/${safeProtocol}`);
    if (verdict === undefined) throw new NotOverHttp('before 3.8.10 HTTP has no protocol check');
    if (!verdict.ok) {
      const [listeners, { rabbitmq }] = await Promise.all([localListenersOrEmpty(node), this.version()]);
      // The check's response names the protocols even to users who may not list the listeners.
      const reportedProtocols = Array.isArray(verdict.answer.protocols) ? verdict.answer.protocols.map(String) : [];
      const protocols = listeners.length > 0 ? listeners.map(({ protocol = '' }) => protocol) : reportedProtocols;
      const found = protocols.toSorted().join(', ');
      throw new CheckFailed(
        `No listener for protocol ${protocol} is active on node ${node.name}. Found listeners for the following protocols: ${found}`,
        {
          node: node.name,
          details: { missing: protocol, protocols, listeners: listeners.map(listenerJson(rabbitmq)) },
        },
      );
    }
    if (outputFormat === 'json') return value({ result: 'ok', node: node.name, protocol });
    return value(`A listener for protocol ${protocol} is running on node ${node.name}.`);
  }
}
