import { UsageError } from '../../errors.ts';
import { likelyMeaning, parseDuration } from '../../text/quantities.ts';
import { grouped } from './groups.ts';
import {
  type Arg,
  accumulates,
  argument,
  belongsTo,
  flag,
  type OptionFlag,
  oneOf,
  option,
  optional,
  parsedOption,
  parseInteger,
  parseWholeDuration,
  rabbitctlOnly,
  suggestValue,
  text,
  withAction,
  withDefault,
} from './input.ts';

/** The subcommands of a rolling operation. */
export const operationActions = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type OperationAction = (typeof operationActions)[number];

/** `rolling-upgrade [plan|run|status|resume|abort|history] [RUN]`. */
export const rollingArguments = {
  action: withAction(optional(actionArgument())),
  run: optional(text('with history: a run id')),
} as const;

export const nameListOption = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, (word): readonly string[] =>
    word
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  );

export const integerOption = (
  description: string,
  minimum: number,
  parse = parseInteger,
): OptionFlag<number | undefined> =>
  parsedOption(description, (word, name) => {
    const value = parse(word, name);
    if (value < minimum) throw new UsageError(`--${name} must be at least ${minimum}, not ${word}`);
    return value;
  });

/** A program and its arguments: a JSON array of strings, or space-separated with ' or " quoting. No shell is used. */
export const commandOption = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, parseCommand);

/** Options of both rolling operations, in help order: most used first. */
export const rollingFlags = {
  nodes: rabbitctlOnly(nameListOption('only these nodes, comma-separated')),
  canary: rabbitctlOnly(integerOption('ask for confirmation after this many nodes', 1)),
  soak: rabbitctlOnly(
    integerOption('how long to watch each node before the next, such as 60 or 5m', 0, parseWholeDuration),
  ),
  ...grouped('BACKUPS AND HOOKS', {
    'backup-dir': rabbitctlOnly(option('directory for saved definitions and --cold-backup data')),
    'cold-backup': rabbitctlOnly(flag("also back up each stopped node's data directory")),
    'hook-before': rabbitctlOnly(
      commandOption('program to run before each node; NODE and CLUSTER are set, a non-zero exit pauses the run'),
    ),
    'hook-after': rabbitctlOnly(commandOption('like --hook-before, but after each node')),
    'hook-on': belongsTo(
      ['hook-before', 'hook-after'],
      rabbitctlOnly(oneOf('where hooks run', ['local', 'node'], 'local')),
    ),
  }),
  'sync-mirrors': rabbitctlOnly(
    flag('up to 3.13: sync mirrors that do not sync automatically; each queue is blocked while it syncs'),
  ),
  'keep-connections': rabbitctlOnly(flag("do not close the connections of consumers that a node's stop has cancelled")),
  ...grouped('OUTPUT, TIME LIMITS AND RESUMING', {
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
  }),
  ...grouped('YOUR OWN COMMANDS', {
    'stop-command': rabbitctlOnly(commandOption('command to stop {node} if rabbitctl cannot, as in a container')),
    'start-command': rabbitctlOnly(commandOption('command to start {node}')),
    'version-command': rabbitctlOnly(commandOption('command to print the installed version')),
    'commands-on': belongsTo(
      ['stop-command', 'start-command'],
      rabbitctlOnly(oneOf('where custom commands run', ['node', 'local'], 'node')),
    ),
  }),
} as const;

function actionArgument(): Arg<OperationAction> {
  return argument(
    operationActions.join(', '),
    (word) => {
      const found = operationActions.find((action) => action === word);
      if (found !== undefined) return found;
      throw new UsageError(`unknown action ${word}`, { hint: `Available actions: ${operationActions.join(', ')}.` });
    },
    operationActions,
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

function parseCommand(text: string, name: string): readonly string[] {
  const invalid = (why: string) =>
    new UsageError(`--${name}: ${why}`, {
      hint: 'Specify a program and its arguments: \'/opt/check node\' or \'["/opt/check","node"]\'.',
    });
  if (text.trimStart().startsWith('[')) {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      throw invalid('not a valid JSON array');
    }
    if (Array.isArray(parsed) && parsed.length > 0 && parsed.every((word) => typeof word === 'string'))
      return parsed as string[];
    throw invalid('expected a non-empty array of strings');
  }
  const wordPattern = /(?:[^\s'"]+|'[^']*'|"[^"]*")+/g;
  if (text.replaceAll(wordPattern, '').trim() !== '') throw invalid('a quote is not closed');
  const words = [...text.matchAll(wordPattern)].map(([word]) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  if (words.length === 0) throw invalid('no program specified');
  return words;
}
