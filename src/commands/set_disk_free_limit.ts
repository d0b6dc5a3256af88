import { fractionOf, isAmount, needed, refuse } from '../cli/amount-input.js';
import { NodeToolCommand } from '../cli/base-command.js';
import { optional, text } from '../cli/input.js';
import { UsageError } from '../errors.js';

export default class SetDiskFreeLimit extends NodeToolCommand<typeof SetDiskFreeLimit> {
  static override readonly section = 'configuration';
  static override summary = 'Sets how much free disk space the node needs, until it restarts';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override allNodes = true;
  static override changes = true;
  static override args = {
    disk_limit: optional(text('bytes, an amount with a unit, or the word mem_relative')),
    fraction: optional(text('of the memory of the node, after mem_relative')),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 set_disk_free_limit 2GB'];

  override validate(): void {
    const { disk_limit, fraction } = this.args;
    const limit = needed(disk_limit, 'disk_limit');
    if (limit === 'mem_relative') {
      const share = needed(fraction, 'fraction');
      if (!(fractionOf(share) >= 0)) refuse(`"${share}" is no share of the memory, such as 1.5`);
    } else if (fraction !== undefined) {
      throw new UsageError(`too many arguments: "${fraction}"`);
    } else if (!isAmount(limit)) {
      refuse(`"${limit}" is no amount, such as 50MB or 1GiB`);
    }
  }
}
