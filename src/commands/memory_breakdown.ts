import { getNodeWithMemory } from '../api/nodes.ts';
import { asRecord } from '../api/shapes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { oneOf } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import { Float } from '../format/erlang/term.ts';
import { type Result, value } from '../format/result.ts';
import { bytesPerUnit, formatDecimal, type MemoryUnit, memoryCategories } from '../status/node-status.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class MemoryBreakdown extends BaseCommand<typeof MemoryBreakdown> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the memory usage of the node by category';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { unit: oneOf('unit for sizes', Object.keys(bytesPerUnit) as readonly MemoryUnit[], 'gb') };
  static override examples = ['rabbitctl -n rabbit@mq1 memory_breakdown'];

  override banner(): Banner {
    return `Reporting memory breakdown on node ${this.node.name}...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    const { unit } = this.flags;
    if (!oldUnits.includes(unit)) {
      const { rabbitmq } = await this.version();
      if (!hasFeature(rabbitmq, 'binary_units')) throw new UsageError(`RabbitMQ ${rabbitmq} has no unit ${unit}`);
    }
    const { memory } = await getNodeWithMemory(node.api, node.name);
    const categories = memoryCategories(asRecord(memory));
    const percentage = (share: number) => formatDecimal(share * 1e4, 100);
    if (outputFormat !== 'text') {
      const entries = categories.map(({ name, bytes, share }) => [
        ...[name, { bytes, percentage: new Float(Number(percentage(share))) }],
      ]);
      return value(Object.fromEntries(entries));
    }
    const lines = categories.map(
      ({ name, bytes, share }) => `${name}: ${amountIn(unit, bytes)} ${unit} (${percentage(share)}%)`,
    );
    // The node tool ends its output with an empty line.
    return value(`${lines.join('\n')}\n`);
  }
}

/** Units that every version supports. */
const oldUnits: readonly MemoryUnit[] = ['bytes', 'kb', 'mb', 'gb', 'tb'];

const amountIn = (unit: MemoryUnit, bytes: number): string =>
  unit === 'bytes' ? String(bytes) : formatDecimal((bytes / bytesPerUnit[unit]) * 1e4, 1e4);
