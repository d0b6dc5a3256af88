import { UsageError } from '../../errors.ts';
import { commandToType, connectHelp } from '../../text/advice.ts';
import { editDistance, nearest } from '../../text/nearest.ts';
import { connectWords, helpTopics } from '../declaration/topics.ts';
import { globalFlags } from '../flags/global.ts';
import type { Flag } from '../flags/input.ts';
import type { CliProcess } from '../process/process.ts';
import { programName, type Tool } from '../process/program.ts';
import { normaliseDashes, splitCommandLine, splitShortOptions, takesNextWord, valueOptionsOf } from './bridge.ts';
import { relatedCommands, translateSynonym } from './command-synonyms.ts';
import { type CommandTable, commandsOfTool, toolNamed } from './command-table.ts';

/**
 * Builds the unknown-command error, with a hint for another tool's syntax, a typo or a plugin command. `nodeNamed`
 * means that the user named a node, but the command was not sent to it.
 */
export function unknownCommand(
  name: string,
  argv: readonly string[],
  table: CommandTable,
  nodeNamed = false,
): UsageError {
  const second = splitCommandLine(argv, table).name;
  const phrase = translateSynonym(second === undefined ? [name] : [name, second], table.names);
  if (phrase === undefined && asksToConnect(name, table)) {
    const hint = `The commands connect, list_clusters and use-cluster manage the config file. See: ${connectHelp}`;
    return notFound(name, undefined, hint + pluginHint(name, argv, table, nodeNamed));
  }
  const isPhrase = phrase !== undefined && translateSynonym([name], table.names) !== phrase;
  const otherToolCommand = table.elsewhere?.(name);
  // `list queues` does not mean `rabbitmq-plugins list`.
  if (otherToolCommand !== undefined && !isPhrase) return notFound(name, otherToolCommand, '');
  const synonym = phrase ?? withCorrectedTopic(name, second, table.names) ?? listCommandFor(name, table.names);
  const tool = toolNamed(name, table);
  const subcommands = subcommandsOf(name, table.names);
  if (subcommands.length > 0) {
    const ofTool = table.names.filter((known) => tool && !known.includes(' ') && table.describe(known)?.tool === tool);
    const all = [...subcommands, ...ofTool];
    const isMistyped = !isPhrase && all.some((known) => editDistance(known, second ?? '') === 1);
    return unknownSubcommand(name, second, all, isMistyped ? undefined : synonym);
  }
  const toolError =
    tool === undefined || isPhrase ? undefined : unknownToolCommand(name, second, commandsOfTool(tool, table), synonym);
  if (toolError !== undefined) return toolError;
  const typed = isPhrase ? `${name} ${second}` : name;
  const suggestion = synonym ?? guessCommand(name, table);
  return notFound(
    typed,
    suggestion,
    listCommandsHint(name, argv, table),
    relatedHint(synonym, table) + keyValueHint(argv, suggestion) + pluginHint(name, argv, table, nodeNamed),
  );
}

function relatedHint(synonym: string | undefined, { names }: CommandTable): string {
  const [command = '', effect] = relatedCommands.get(synonym ?? '') ?? [];
  return names.includes(command) ? ` '${command}' ${effect}.` : '';
}

const asksToConnect = (name: string, { tool }: CommandTable): boolean =>
  tool === undefined && connectWords.includes(name);

/** Like `unknownCommand`, but also suggests the sections and pages of the help. */
export function unknownHelpTopic(name: string, argv: readonly string[], table: CommandTable): UsageError {
  const topic = [...helpTopics.keys()].find((known) => editDistance(known, name) === 1);
  return topic === undefined ? unknownCommand(name, argv, table) : notFound(name, `help ${topic}`, '');
}

/** The error for a node tool's name without one of its commands. Undefined if `synonym` is the better guess. */
function unknownToolCommand(
  name: string,
  second: string | undefined,
  table: CommandTable,
  synonym: string | undefined,
): UsageError | undefined {
  const { tool, elsewhere } = table;
  const guess = second === undefined ? undefined : guessCommand(second, table);
  const meant = elsewhere?.(second ?? '') ?? (guess && `${name} ${guess}`);
  if (meant === undefined && synonym !== undefined) return undefined;
  const hint = `${programName()} help ${tool} lists its commands.`;
  if (second === undefined) return new UsageError(`Command '${name}' needs a subcommand`, { hint });
  return notFound(`${name} ${second}`, meant, hint);
}

/** Returns a hint for rabbitmqadmin's `declare queue name=orders`, where rabbitctl would take `name=orders` as the name. */
function keyValueHint(argv: readonly string[], suggestion: string | undefined): string {
  const keyed = argv.find((word) => /^[a-z][a-z_]*=/.test(word));
  if (keyed === undefined || suggestion === undefined) return '';
  return `\nIts arguments take no ${keyed.replace(/=.*/s, '=')} prefix. See ${programName()} help ${suggestion.replace(/ -.*/, '')}`;
}

/** The error for a topic such as `plugins` with a missing or unknown subcommand. */
function unknownSubcommand(
  name: string,
  second: string | undefined,
  subcommands: readonly string[],
  synonym: string | undefined,
): UsageError {
  const all = `Available subcommands: ${subcommands.join(', ')}.`;
  const guess = synonym === undefined ? '' : `Did you mean '${synonym}'?\n`;
  if (second === undefined) return new UsageError(`Command '${name}' needs a subcommand`, { hint: `${guess}${all}` });
  const suggestion = nearest(second, subcommands);
  return notFound(
    `${name} ${second}`,
    synonym ?? (suggestion === undefined ? undefined : `${name} ${suggestion}`),
    all,
  );
}

const notFound = (typed: string, guess: string | undefined, fallbackHint: string, extraHint = ''): UsageError =>
  new UsageError(`Command '${typed}' not found.`, {
    hint: guess === undefined ? fallbackHint : `Did you mean '${guess}'?${extraHint}`,
  });

function listCommandsHint(name: string, argv: readonly string[], table: CommandTable): string {
  const otherToolsHint =
    table.tool === undefined ? '' : '\nRun as rabbitctl, this program has the commands of all tools.';
  return `${programName()} help${table.tool === undefined ? ' --all' : ''} lists all commands.${pluginHint(name, argv, table, false)}${otherToolsHint}`;
}

/** Returns a hint on how to send the command to the node anyway. For a likely typo, only if the user named a node. */
function pluginHint(name: string, argv: readonly string[], table: CommandTable, nodeNamed: boolean): string {
  if (mayBePluginCommand(name, argv, table))
    return `\nFor a plugin command, specify the node: ${programName()} -n NODE ${name} …`;
  if (!nodeNamed || !isUnclaimedName(name, table)) return '';
  return `\nThe command was not sent to the node. If a plugin adds it: ${commandToType('on-node', [table.tool ?? 'rabbitmqctl', name], { node: 'NODE' })} …`;
}

/**
 * True if the name is not a typo and may be an unknown plugin's command. A loose resemblance to a known command
 * (`greet`, `reset`) does not rule that out.
 */
export function mayBePluginCommand(name: string, argv: readonly string[], table: CommandTable): boolean {
  if (!isUnclaimedName(name, table) || toolNamed(name, table) !== undefined || asksToConnect(name, table)) return false;
  const second = splitCommandLine(argv, table).name;
  const words = second === undefined ? [name] : [name, second];
  return translateSynonym(words, table.names) === undefined && !table.names.some((known) => isTypoOf(known, name));
}

/** Another tool's command or a topic name cannot be a plugin command. */
const isUnclaimedName = (name: string, table: CommandTable): boolean =>
  /^[a-z]\w*$/.test(name) && table.elsewhere?.(name) === undefined && subcommandsOf(name, table.names).length === 0;

/** True if `typed` is one letter off (two in a long name), or is only the start or end of `known`: `join`, `enable`. */
function isTypoOf(known: string, typed: string): boolean {
  if (known.startsWith(`${typed}_`) || known.endsWith(` ${typed}`)) return true;
  return editDistance(known.replaceAll('-', '_'), typed) <= (typed.length < 8 ? 1 : 2);
}

/** Corrects the first of two words and keeps the second, so that a mistyped `plan` never suggests `run`. */
const withCorrectedTopic = (name: string, second: string | undefined, names: readonly string[]): string | undefined =>
  names.find((known) => {
    const [topic = '', subcommand] = known.split(' ');
    return second !== undefined && subcommand === second && editDistance(topic, name) <= (name.length < 8 ? 1 : 2);
  });

/** Maps a bare plural noun to its list command: `users` to `list_users`. */
const listCommandFor = (noun: string, names: readonly string[]): string | undefined =>
  /^[a-z_]+s$/.test(noun) ? translateSynonym(['list', noun], names) : undefined;

/**
 * Guesses the command: `plugins enable` for `enable`, `forget_cluster_node` for `forget`, or else the closest name with
 * dashes or underscores. A risky command counts as closest only for a small typo.
 */
function guessCommand(name: string, table: CommandTable): string | undefined {
  const { names } = table;
  const topicMatch = names.find((known) => known.endsWith(` ${name}`));
  const [prefixMatch, another] = names.filter((known) => known.startsWith(`${name}_`));
  const suggestion = nearest(name.replaceAll('-', '_'), names) ?? nearest(name.replaceAll('_', '-'), names);
  const isRiskyGuess =
    suggestion !== undefined &&
    table.describe(suggestion)?.risky === true &&
    editDistance(suggestion, name.replaceAll('-', '_')) > 2;
  return topicMatch ?? (another === undefined ? prefixMatch : undefined) ?? (isRiskyGuess ? undefined : suggestion);
}

/** Returns a topic's subcommands, such as `list` and `enable` for `plugins`. */
const subcommandsOf = (name: string, names: readonly string[]): readonly string[] =>
  names.filter((known) => known.startsWith(`${name} `)).map((known) => known.slice(name.length + 1));

/**
 * Builds the `on-node` arguments that pass a possible plugin command to the node tool. Returns undefined if no node is
 * named. Options before the command are forwarded if the tool has them (`-q`, `--formatter`). Everything after it is
 * forwarded except the node selection: -n means the same in all tools and commands.
 */
export function buildOnNodeArgv(
  words: readonly string[],
  before: number,
  tool: Tool | undefined,
  env: CliProcess['env'],
): readonly string[] | undefined {
  const [name = '', ...rest] = words.slice(before);
  const front = partitionArguments(words.slice(0, before), globalValueOptions, isRabbitctlOption);
  const back = partitionArguments(rest, nodeOptions, selectsNodes);
  const forRabbitctl = [...front.forRabbitctl, ...back.forRabbitctl];
  const isNamed = forRabbitctl.some((word) => /^(-[qs]*n|--(node|nodes)(=|$)|--all-nodes$)/.test(word));
  if (!isNamed && !env.RABBITCTL_NODE) return undefined;
  const asJson = front.forRabbitctl.includes('--json') ? ['--formatter', 'json'] : [];
  return [...forRabbitctl, '--', tool ?? 'rabbitmqctl', name, ...front.forTool, ...asJson, ...back.forTool];
}

/** Splits the arguments between rabbitctl and the node tool, keeping options with their values. Options end at `--`. */
function partitionArguments(
  words: readonly string[],
  valueOptions: ReadonlySet<string>,
  belongsToRabbitctl: (option: string) => boolean,
): { readonly forRabbitctl: readonly string[]; readonly forTool: readonly string[] } {
  const forRabbitctl: string[] = [];
  const forTool: string[] = [];
  for (let index = 0; index < words.length; index++) {
    const word = normaliseDashes(words[index] ?? '');
    if (word === '--')
      return { forRabbitctl, forTool: [...forTool, ...words.slice(index + (index + 1 === words.length ? 1 : 0))] };
    const letters = valueOptions === nodeOptions ? [word] : splitShortOptions(word, valueOptions);
    const option = letters.at(-1)?.replace(/=.*/s, '') ?? word;
    const taken = takesNextWord(word, valueOptions) ? words.slice(index, ++index + 1) : [word];
    (belongsToRabbitctl(option) ? forRabbitctl : forTool).push(...taken);
  }
  return { forRabbitctl, forTool };
}

const globalValueOptions = valueOptionsOf({ ...globalFlags, nodes: globalFlags.node, parallel: globalFlags.node });
const nodeOptions: ReadonlySet<string> = new Set(['-n', '--node', '--nodes', '--parallel']);
/** Does not match a short option with an attached value, which the node tools do not support. */
const selectsNodes = (option: string): boolean => nodeOptions.has(option) || option === '--all-nodes';

const nodeToolOptions: ReadonlySet<string> = new Set(
  Object.entries<Flag>(globalFlags)
    .filter(([, spec]) => spec.rabbitctlOnly !== true)
    .flatMap(([name, { char }]) => [`--${name}`, `--no-${name}`, ...(char === undefined ? [] : [`-${char}`])]),
);
const isRabbitctlOption = (option: string): boolean => !nodeToolOptions.has(option);
