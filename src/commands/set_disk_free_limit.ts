import { NodeToolCommand } from '../cli/base-command.ts';
import {
  isAmount,
  likelyAmount,
  optional,
  parseFraction,
  requireArgument,
  text,
  throwBadArgument,
} from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';

export default class SetDiskFreeLimit extends NodeToolCommand<typeof SetDiskFreeLimit> {
  static override readonly section = 'configuration';
  static override summary = 'Sets how much free disk space the node needs, until it restarts';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = {
    disk_limit: optional(text('bytes, a size with a unit, or the word mem_relative')),
    fraction: optional(text("multiple of the node's memory, after mem_relative")),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 set_disk_free_limit 2GB'];

  override validate(): void {
    const { disk_limit, fraction } = this.args;
    const limit = requireArgument(disk_limit, 'disk_limit');
    if (limit === 'mem_relative') {
      const share = requireArgument(fraction, 'fraction');
      if (!(parseFraction(share) >= 0)) throwBadArgument(`"${share}" is not a valid memory ratio, such as 1.5`);
    } else if (fraction !== undefined) {
      throw new UsageError(`too many arguments: "${fraction}"`);
    } else if (!isAmount(limit)) {
      throwBadArgument(`"${limit}" is not a valid size, such as 50MB or 1GiB`, likelyAmount(limit));
    }
  }
}
