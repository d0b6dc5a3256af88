import {
  type Given,
  readThreshold,
  type ThresholdName,
  thresholdNames,
  thresholds,
  wrongThreshold,
} from '../config/health-thresholds.js';
import { UsageError } from '../errors.js';
import { type OptionFlag, ours, parsedOption } from './input.js';

type Options = { readonly [Name in ThresholdName]: OptionFlag<Given | undefined> };

/** One option for each threshold: `--memory 80`, `--memory 80,95`, `--memory off`. */
export const thresholdFlags = Object.fromEntries(
  thresholdNames.map((name) => [name, ours(threshold(name))]),
) as unknown as Options;

function threshold(name: ThresholdName): OptionFlag<Given | undefined> {
  const { says, usual, worse } = thresholds[name];
  return parsedOption(
    `${says}: warning ${worse === 'more' ? 'above' : 'below'} this value, critical at an optional second; or off; default ${usual.join(',')}`,
    (word) => {
      const given = readThreshold(word);
      if (given === undefined) {
        throw new UsageError(`--${name} takes a number, two comma-separated numbers, or off, not "${word}"`);
      }
      const wrong = wrongThreshold(name, given);
      if (wrong !== undefined) throw new UsageError(wrong);
      return given;
    },
  );
}
