import { NotOverHttp } from '../../errors.ts';
import { nothing, type Result } from '../../format/result.ts';
import type { Context } from '../declaration/context.ts';

/**
 * Handles an action whose outcome HTTP does not report: throws NotOverHttp with `reason` to fall back to the node tool.
 * With --api-only, performs the action and prints a note.
 */
export async function runWithUnknownOutcome(
  reason: string,
  { settings, note }: Pick<Context<unknown, unknown>, 'settings' | 'note'>,
  perform: () => Promise<void>,
): Promise<Result> {
  if (!settings.apiOnly.value) throw new NotOverHttp(reason);
  await perform();
  note(`The server has started the operation; ${reason}.`);
  return nothing;
}
