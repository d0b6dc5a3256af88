import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { Atom } from '../format/erlang/term.ts';
import { type Result, value } from '../format/result.ts';
import { listenerJson, listenerLine, localListeners } from '../status/listeners.ts';

export default class Listeners extends BaseCommand<typeof Listeners> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the listeners of the node: interface, port, protocol and purpose';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 listeners'];

  override banner(): Banner {
    return `Asking node ${this.node.name} to report its protocol listeners ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    const [listeners, { rabbitmq }] = await Promise.all([localListeners(node), this.version()]);
    const records = listeners.map(listenerJson(rabbitmq));
    if (outputFormat === 'json') return value({ result: 'ok', node: node.name, listeners: records });
    const rows = records.map(({ node: name, protocol, interface: address, port, purpose }) => [
      ...[new Atom(name), new Atom(protocol), address, port, purpose],
    ]);
    const columns = ['node', 'protocol', 'interface', 'port', 'purpose'];
    if (flags.formatter !== undefined && flags.formatter !== 'string') {
      return { kind: 'rows', columns, rows, streamed: false };
    }
    return value(listeners.map(listenerJson(rabbitmq)).map(listenerLine).join('\n'));
  }
}
