import { UsageError } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { editDistance, nearest, sortBySimilarity } from '../../text/nearest.ts';
import type { CommandClass } from '../declaration/command.ts';
import { allFlags, takesSecret, usageLine } from '../declaration/command-syntax.ts';
import { globalFlags } from '../flags/global.ts';
import type { Flag } from '../flags/input.ts';
import { valueName } from '../flags/value-names.ts';
import { type BridgedLine, isGlobalOption, splitCommandLine } from './bridge.ts';
import { translateSynonym } from './command-synonyms.ts';
import type { CommandTable } from './command-table.ts';
import { mayOffer } from './idle-options.ts';

/**
 * Returns the error for an unknown option whose value was mistaken for the command: `--password secret list_users`.
 * Never shows the value. Returns undefined if the option may belong to some command.
 */
export function unknownOption(words: readonly string[], before: number, table: CommandTable): UsageError | undefined {
  const typed = optionName(words[before - 1] ?? '');
  if (typed === undefined || words[before - 1]?.includes('=')) return undefined;
  // A single letter may be a command's own switch, so report it only if a valid command follows.
  if (typed.length === 1 && !beginsWithCommand(words.slice(before + 1), table)) return undefined;
  const foreignHint = hintWithoutCommand(typed);
  const closest = globalValueOptionNames().find(
    (name) => name.length > 4 && name !== typed && editDistance(name, typed) <= 2,
  );
  if (foreignHint === undefined && closest === undefined) return undefined;
  return new UsageError(`unknown option ${words[before - 1]}`, { hint: foreignHint ?? `Did you mean --${closest}?` });
}

/** Returns the error, with a suggestion, for an unknown option given without a command. Undefined if all options are known. */
export function unknownGlobalOption(argv: readonly string[]): UsageError | undefined {
  const unknown = argv.find(
    (word) => /^--?\w/.test(word) && !isGlobalOption(word.replace(/^--no-/, '--').replace(/=.*/s, '')),
  );
  const typed = unknown === undefined ? undefined : optionName(unknown);
  if (typed === undefined) return undefined;
  const suggestion = typed === 'v' ? 'version' : nearest(typed, ['version', ...offeredGlobals().map(([name]) => name)]);
  const hint = hintWithoutCommand(typed) ?? (suggestion === undefined ? undefined : `Did you mean --${suggestion}?`);
  return new UsageError(
    `no command was specified, and ${unknown?.replace(/=.*/s, '')} is not a global option`,
    hint === undefined ? {} : { hint },
  );
}

/** The error for options that the command lacks, with the likeliest option that it has. */
export function invalidOptions(command: CommandClass, name: string, { unknown, args }: BridgedLine): UsageError {
  const usage = usageLine(name, command);
  const known = Object.entries(allFlags(command))
    .filter(([key]) => mayOffer(command, args, key))
    .flatMap(([key, flag]) => (flag.type === 'boolean' && flag.allowNo ? [key, `no-${key}`] : [key]));
  const own = known.filter((key) => key in command.flags);
  const typed = optionName(String(unknown[0])) ?? '';
  // rabbitmqadmin's --type is --queue-type here.
  const habit = sameOptions.get(typed)?.find((key) => known.includes(key));
  const suggestion =
    habit ??
    own.find((key) => key.endsWith(`-${typed}`)) ??
    own.find((key) => key.startsWith(`${typed}-`)) ??
    (typed.startsWith('allow-') ? likelyOverrides(typed, known) : undefined) ??
    nearest(typed, known) ??
    Object.entries(command.flags).find(
      ([key, flag]) => own.includes(key) && flag.type === 'option' && valueName(key, flag) === typed.toUpperCase(),
    )?.[0];
  // A password that begins with a dash looks like an option: it must not be shown.
  const shown = unknown
    .filter((word) => !takesSecret(command) || foreignOptionHints.has(optionName(word) ?? ''))
    .map((word) => word.replace(/=.*/s, ''));
  const guess =
    hintOfCommand(command, name, typed) ??
    (typed === 'V' && !known.includes('vhost') ? undefined : foreignOptionHints.get(typed)) ??
    (suggestion === undefined ? undefined : `Did you mean --${suggestion}?`);
  return new UsageError(`invalid options for this command${shown.length === 0 ? '' : `: ${shown.join(', ')}`}`, {
    hint: guess === undefined ? usage : `${guess}\n${usage}`,
  });
}

/** Overrides with similar names accept different risks, so more than a slip of the finger gets a choice. */
function likelyOverrides(typed: string, known: readonly string[]): string | undefined {
  const [first, second] = sortBySimilarity(
    typed,
    known.filter((key) => key.startsWith('allow-')),
  );
  return first && second && editDistance(typed, first) > 2 ? `${first} or --${second}` : first;
}

/** For an option whose meaning depends on the command. */
function hintOfCommand({ args }: CommandClass, name: string, typed: string): string | undefined {
  if (name === 'log_tail' && ['f', 'follow'].includes(typed))
    return `${commandToType('log_tail_stream')} follows the log.`;
  const takesFile = 'file' in args || 'first' in args;
  return takesFile && ['f', 'filename'].includes(typed) ? 'Pass the file as an argument after the command.' : undefined;
}

function hintWithoutCommand(typed: string): string | undefined {
  const same = sameOptions.get(typed)?.find((own) => Object.hasOwn(globalFlags, own));
  return foreignOptionHints.get(typed) ?? (same && `Did you mean --${same}?`);
}

/** The options of kubectl, gh and systemctl, each with those that may mean the same in a command of rabbitctl. */
const sameOptions: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    A: ['all-vhosts', 'all-nodes'],
    'all-namespaces': ['all-vhosts'],
    namespace: ['vhost'],
    context: ['cluster'],
    kubeconfig: ['config'],
    'sort-by': ['sort'],
    'no-headers': ['no-table-headers'],
    'no-legend': ['silent'],
    selector: ['filter', 'pattern'],
    'field-selector': ['filter'],
    search: ['filter'],
    L: ['limit'],
    tail: ['number'],
    lines: ['number'],
  }),
);

/** Extracts `password` from `--password=secret`; undefined for a non-option. */
const optionName = (word: string): string | undefined => /^--?([^-=][^=]*)/.exec(word)?.[1];

function beginsWithCommand(words: readonly string[], table: CommandTable): boolean {
  const { name, argv } = splitCommandLine(words, table);
  if (name === undefined) return false;
  return (
    table.names.includes(name) ||
    translateSynonym([name, splitCommandLine(argv, table).name ?? ''], table.names) !== undefined
  );
}

/** Without a command, -p may be the command's own. */
const offeredGlobals = () =>
  Object.entries<Flag>(globalFlags).filter(([name, flag]) => !flag.ignored || name === 'vhost');

const globalValueOptionNames = () =>
  offeredGlobals()
    .filter(([, { type }]) => type === 'option')
    .map(([name]) => name);

const apiHint = '--url http://HOST:15672 sets the Management HTTP API address; --node rabbit@HOST selects the node.';
const watchHint = `${commandToType('watch')} shows the nodes, queues and clients live.`;
const userHint = '--username names the user.';

/** Hints for option names from rabbitmqadmin, curl and other tools. */
const foreignOptionHints: ReadonlyMap<string, string> = new Map(
  Object.entries({
    password:
      'Command lines are visible to all local users. Use --password-file, --password-stdin or RABBITCTL_PASSWORD.',
    host: apiHint,
    H: apiHint,
    port: apiHint,
    P: apiHint,
    'base-uri': apiHint,
    user: userHint,
    u: userHint,
    V: '-p or --vhost names the virtual host.',
    N: '-n or --node names the node.',
    f: '--formatter sets the output format: table, json, csv …',
    w: watchHint,
    watch: watchHint,
    jq: '-o json prints JSON, which you can pipe to jq.',
    tags: `${commandToType('set_user_tags', ['USER', 'TAG'])} sets a user's tags.`,
    name: 'Pass the name as an argument after the command.',
  }),
);
