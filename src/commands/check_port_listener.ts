import { type HealthCheckResponse, healthCheckIfSupported } from '../api/health.ts';
import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { CheckFailed, DataError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { listenerJson, localListeners, localListenersOrEmpty } from '../status/listeners.ts';

export default class CheckPortListener extends BaseCommand<typeof CheckPortListener> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when the node has no listener on the given port';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { port: text('port number') };
  static override examples = ['rabbitctl -n rabbit@mq1 check_port_listener 5672'];

  override validate(): void {
    const { port } = this.args;
    if (!/^\+?\d+$/.test(port) || Number(port) === 0) {
      throw new DataError('Bad argument: Argument must be a positive integer');
    }
  }

  override banner(): Banner {
    return `Asking node ${this.node.name} if there's an active listener on port ${this.args.port} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    const { port: portArg } = this.args;
    const port = String(Number(portArg));
    const verdict = await healthCheckIfSupported(node.api, path`health/checks/port-listener/${port}`);
    if (verdict?.ok !== true) {
      // Before 3.8.10 this check does not exist, so use the node's list of listeners.
      const listenersRequest = verdict === undefined ? localListeners(node) : localListenersOrEmpty(node);
      const [listeners, { rabbitmq }] = await Promise.all([listenersRequest, this.version()]);
      const ports = listeners.length > 0 ? listeners.map((listener) => listener.port ?? 0) : portsIn(verdict?.answer);
      if (verdict !== undefined || !ports.includes(Number(port))) {
        const found = ports.toSorted((a, b) => a - b).join(', ');
        throw new CheckFailed(
          `No listener for port ${port} is active on node ${node.name}. Found listeners that use the following ports: ${found}`,
          { node: node.name, details: { missing: port, ports, listeners: listeners.map(listenerJson(rabbitmq)) } },
        );
      }
    }
    if (outputFormat === 'json') return value({ result: 'ok', node: node.name, port });
    return value(`A listener for port ${port} is running on node ${node.name}.`);
  }
}

/** The ports from the check's response, for users who may not list the listeners. */
const portsIn = (answer: HealthCheckResponse['answer'] = {}): readonly number[] =>
  Array.isArray(answer.ports) ? answer.ports.map(Number) : [];
