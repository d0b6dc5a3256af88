import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { onManyNodes } from '../cli/declaration/many-nodes.ts';
import { requestedFormatter } from '../cli/flags/global.ts';
import { oneOf } from '../cli/flags/input.ts';
import type { Node } from '../cluster/cluster.ts';
import { PartlyOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { bytesPerUnit, type MemoryUnit, statusJson, statusOverHttp } from '../status/node-status.ts';
import { statusText } from '../status/status-text.ts';

export default class Status extends BaseCommand<typeof Status> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the runtime, plugins, files, memory, alarms and listeners of a node';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override timeout = 60;
  static override flags = { unit: oneOf('unit for sizes', Object.keys(bytesPerUnit) as readonly MemoryUnit[], 'gb') };
  static override examples = ['rabbitctl -n rabbit@mq1 status'];

  override banner(): Banner {
    return `Status of node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, settings, flags, outputFormat, note } = this.context;
    if (!settings.apiOnly.value) {
      throw new PartlyOverHttp(
        'HTTP does not report the operating system, the data directories and the memory settings of a node',
      );
    }
    note(
      'Some details are not available over HTTP: the operating system, the configured memory limit, the crypto library …',
    );
    const status = await statusOverHttp(node);
    return value(outputFormat === 'text' ? statusText(node.name, status, flags.unit) : statusJson(status));
  }

  override async askDirectly(node: Node): Promise<Result | undefined> {
    const { settings, flags, outputFormat: format, signal } = this.context;
    // The node tools of 3.12 have no binary units, and later ones compute gib as gb.
    if (flags.unit.endsWith('ib') || !['string', 'json', 'erlang'].includes(requestedFormatter(flags) ?? 'string'))
      return undefined;
    const { statusOnNode } = await import('../status/status-on-node.ts');
    // Among several nodes, the banner is a part of each node's answer.
    const heading = onManyNodes(Status, flags) && !flags.quiet && !flags.silent ? `${this.banner()}\n` : '';
    return statusOnNode(node, { format, heading, unit: flags.unit, timeout: settings.timeout.value, signal });
  }
}
