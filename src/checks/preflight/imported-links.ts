import { importLosses } from '../../definitions/import-losses.js';
import { CliError, Interrupted } from '../../errors.js';
import { visible } from '../../format/visible.js';
import { uncheckedBlocker, type Verdict } from './verdict.js';

/** Blocks a run whose import has links that read elsewhere, or bindings that have lost a void value. */
export async function importedLinkVerdicts(...input: Parameters<typeof importLosses>): Promise<readonly Verdict[]> {
  const common = { check: 'routing', level: 'blocker', override: 'message-loss' } as const;
  try {
    return [...Map.groupBy(await importLosses(...input), ({ avoid = '' }) => avoid)].map(([advice, losses]) => ({
      ...common,
      problem: losses.map(({ object, effect }) => visible(`${object}: ${effect}`)).join('\n'),
      separator: '\n',
      advice,
    }));
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return [{ ...uncheckedBlocker(error), ...common }];
  }
}
