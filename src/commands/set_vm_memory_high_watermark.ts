import { NodeToolCommand } from '../cli/base-command.js';
import { isAmount, optional, parseFraction, requireArgument, text, throwBadArgument } from '../cli/flags/input.js';
import { UsageError } from '../errors.js';

export default class SetVmMemoryHighWatermark extends NodeToolCommand<typeof SetVmMemoryHighWatermark> {
  static override readonly section = 'configuration';
  static override summary = 'Sets how much memory the node may use, until it restarts';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = {
    fraction: optional(text("fraction of the machine's memory, or the word absolute")),
    amount: optional(text('bytes or a size with a unit, after absolute')),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 set_vm_memory_high_watermark 0.4'];

  override validate(): void {
    const { fraction, amount } = this.args;
    const share = requireArgument(fraction, 'fraction');
    if (share === 'absolute') {
      const limit = requireArgument(amount, 'amount');
      if (!isAmount(limit)) throwBadArgument(`"${limit}" is not a valid size, such as 2GB`);
    } else if (amount !== undefined) {
      throw new UsageError(`too many arguments: "${amount}"`);
    } else if (!(parseFraction(share) >= 0 && parseFraction(share) <= 1)) {
      throwBadArgument('The threshold should be a fraction between 0.0 and 1.0');
    }
  }
}
