import { UsageError } from '../../errors.ts';
import { actions } from './operation-flags.ts';

/** Parses the arguments of an operation on one object: `NAME`, `plan NAME`, `status`, `history RUN` … Throws UsageError. */
export function parseNamedAction(words: readonly string[]) {
  const typed = actions.find((known) => known === words[0]);
  const action = typed ?? 'run';
  const rest = words.slice(typed === undefined ? 0 : 1);
  const takesName = action === 'plan' || action === 'run';
  const surplus = rest.slice(takesName || action === 'history' ? 1 : 0);
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`);
  return { action, name: takesName ? rest[0] : undefined, run: action === 'history' ? rest[0] : undefined };
}
