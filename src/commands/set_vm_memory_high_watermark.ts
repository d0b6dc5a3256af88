import { NodeToolCommand } from '../cli/base-command.ts';
import {
  argument,
  forwardsParsed,
  isAmount,
  likelyAmount,
  optional,
  parseFraction,
  requireArgument,
  text,
  throwBadArgument,
} from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import { parsePercentage, rounded } from '../text/quantities.ts';

export default class SetVmMemoryHighWatermark extends NodeToolCommand<typeof SetVmMemoryHighWatermark> {
  static override readonly section = 'configuration';
  static override summary = 'Sets how much memory the node may use, until it restarts';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = {
    fraction: optional(
      forwardsParsed(argument("fraction of the machine's memory (0.6 or 60%), or the word absolute", asFraction)),
    ),
    amount: optional(text('bytes or a size with a unit, after absolute')),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 set_vm_memory_high_watermark 0.4'];

  override validate(): void {
    const { fraction, amount } = this.args;
    const share = requireArgument(fraction, 'fraction');
    if (share === 'absolute') {
      const limit = requireArgument(amount, 'amount');
      if (!isAmount(limit)) throwBadArgument(`"${limit}" is not a valid size, such as 2GB`, likelyAmount(limit));
    } else if (amount !== undefined) {
      throw new UsageError(`too many arguments: "${amount}"`);
    } else if (!(parseFraction(share) >= 0 && parseFraction(share) <= 1)) {
      throwBadArgument(
        'The threshold should be a fraction between 0.0 and 1.0',
        /^[1-9]\d$/.test(share) ? `${share}%` : undefined,
      );
    }
  }
}

function asFraction(word: string): string {
  const percentage = word.endsWith('%') ? parsePercentage(word) : undefined;
  return percentage === undefined ? word : String(rounded(percentage / 100));
}
