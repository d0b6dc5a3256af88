import { UsageError } from '../../errors.ts';
import { type Action, actionNamed, actions } from '../../run-options/actions.ts';
import { likelyMeaning, parseDuration } from '../../text/quantities.ts';
import { grouped } from './groups.ts';
import {
  type Arg,
  accumulates,
  argument,
  flag,
  type OptionFlag,
  oneOf,
  optional,
  parsedOption,
  rabbitctlOnly,
  suggestValue,
  text,
  withAction,
  withDefault,
} from './input.ts';

/** `rolling-upgrade [plan|run|status|resume|abort|history] [RUN]`. */
export const rollingArguments = {
  action: withAction(optional(actionArgument())),
  run: optional(text('with history: a run id')),
} as const;

/** The flags that concern one call of an operation, and its time limits. */
export const rollingFlags = grouped('OUTPUT, TIME LIMITS AND RESUMING', {
  progress: rabbitctlOnly(
    oneOf('how much a run prints; auto is brief on a terminal and full in a pipe', ['auto', 'brief', 'full'], 'auto'),
  ),
  'detailed-exit-codes': rabbitctlOnly(flag('exit with 2 if there was nothing to do')),
  accept: rabbitctlOnly(flag('with resume: accept the findings that the last pause named, and no later ones')),
  'take-over': {
    ...rabbitctlOnly(flag("with resume or abort: take over another machine's abandoned run")),
    actions: ['resume', 'abort'],
  },
  'state-timeout': rabbitctlOnly(accumulates(stateTimeouts())),
});

function actionArgument(): Arg<Action> {
  return argument(
    actions.join(', '),
    (word) => {
      const found = actionNamed(word);
      if (found !== undefined) return found;
      throw new UsageError(`unknown action ${word}`, { hint: `Available actions: ${actions.join(', ')}.` });
    },
    actions,
  );
}

/** Parses `install=900,await-boot=30m`. The operation validates the state names. */
function stateTimeouts(): OptionFlag<Readonly<Record<string, number>>> {
  return withDefault(
    parsedOption('time limits of steps in seconds, such as install=900,await-boot=1800', (word, name) =>
      Object.fromEntries(
        word.split(',').map((pair) => {
          const [, state = '', time = ''] = /^([^=]*)=(.*)$/.exec(pair) ?? [];
          const seconds = parseDuration(time, 'second');
          if (seconds !== undefined && Number.isInteger(seconds)) return [state.trim(), seconds];
          const meant = likelyMeaning(time);
          throw new UsageError(
            `--${name} takes STATE=SECONDS, such as release=120 or release=2m, not "${pair}"`,
            Number.isInteger(parseDuration(meant, 'second'))
              ? suggestValue(
                  name,
                  word.replace(pair, () => `${state}=${meant}`),
                )
              : {},
          );
        }),
      ),
    ),
    {},
  );
}
