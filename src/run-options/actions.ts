import { UsageError } from '../errors.ts';

/** The subcommands of every operation. */
export const actions = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type Action = (typeof actions)[number];

/**
 * Parses the arguments of an operation: `NAME`, `plan NAME`, `status`, `history RUN` … A new run takes at most `most`
 * names. Throws UsageError, with `hint`, for more arguments.
 */
export function parseAction(words: readonly string[], most = 1, hint?: string) {
  const { action, rest } = splitAction(words);
  const surplus = rest.slice(isNewRun(action) ? most : action === 'history' ? 1 : 0);
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`, hint ? { hint } : {});
  return { action, names: isNewRun(action) ? rest : [], run: action === 'history' ? rest[0] : undefined };
}

/** Without an action, the arguments ask for a run. So a node that is named like an action needs its full name: rabbit@plan. */
export function splitAction<Word>(words: readonly Word[]): { action: Action; rest: readonly Word[] } {
  const action = actionNamed(words[0]);
  return action === undefined ? { action: 'run', rest: words } : { action, rest: words.slice(1) };
}

export const actionNamed = (word: unknown): Action | undefined => actions.find((action) => action === word);

/** False for the actions on an open or a past run. */
export const isNewRun = (action: Action): action is 'plan' | 'run' => action === 'plan' || action === 'run';
