import {
  findThresholdProblem,
  parseThreshold,
  type ThresholdName,
  type ThresholdValues,
  thresholdNames,
  thresholds,
} from '../../config/health-thresholds.js';
import { UsageError } from '../../errors.js';
import { type OptionFlag, parsedOption, rabbitctlOnly } from '../input.js';

type ThresholdFlags = { readonly [Name in ThresholdName]: OptionFlag<ThresholdValues | undefined> };

/** One option for each threshold: `--memory 80`, `--memory 80,95`, `--memory off`. */
export const thresholdFlags = Object.fromEntries(
  thresholdNames.map((name) => [name, rabbitctlOnly(thresholdFlag(name))]),
) as unknown as ThresholdFlags;

function thresholdFlag(name: ThresholdName): OptionFlag<ThresholdValues | undefined> {
  const { says, usual, worse } = thresholds[name];
  return parsedOption(
    `${says}: warning ${worse === 'more' ? 'above' : 'below'} this value, critical at an optional second; or off; default ${usual.join(',')}`,
    (word) => {
      const value = parseThreshold(word);
      if (value === undefined) {
        throw new UsageError(`--${name} takes a number, two comma-separated numbers, or off, not "${word}"`);
      }
      const problem = findThresholdProblem(name, value);
      if (problem !== undefined) throw new UsageError(problem);
      return value;
    },
  );
}
