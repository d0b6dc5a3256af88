import { importLosses } from '../../definitions/import-losses.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { uncheckedBlocker, type Verdict } from './verdict.ts';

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
