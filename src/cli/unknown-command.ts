import { commandToType } from '../advice.js';
import { UsageError } from '../errors.js';
import { nearest, slips } from '../nearest.js';
import { commandLine } from './bridge.js';
import { programName } from './called-as.js';
import { otherWords } from './other-words.js';
import type { TableOfCommands } from './table-of-commands.js';

/**
 * Builds the unknown-command error, with a hint for another tool's syntax, a typo or a plugin command. `nodeNamed`
 * means that the user named a node, but the command was not sent to it.
 */
export function unknownCommand(
  name: string,
  argv: readonly string[],
  table: TableOfCommands,
  nodeNamed = false,
): UsageError {
  const second = commandLine(argv, table).name;
  const phrase = otherWords(second === undefined ? [name] : [name, second], table.names);
  const isPhrase = phrase !== undefined && otherWords([name], table.names) !== phrase;
  const ofOther = table.elsewhere?.(name);
  // `list queues` does not mean `rabbitmq-plugins list`.
  if (ofOther !== undefined && !isPhrase) return notFound(name, ofOther, '');
  const meant = phrase ?? table.names.find((known) => known === `${name}s ${second}`) ?? listOf(name, table.names);
  const below = wordsAfter(name, table.names);
  if (below.length > 0) return unknownBelow(name, second, below, meant);
  const typed = isPhrase ? `${name} ${second}` : name;
  const likely = meant ?? likelyName(name, table.names);
  return notFound(
    typed,
    likely,
    others(name, argv, table),
    keysOf(argv, likely) + ofPlugin(name, argv, table, nodeNamed),
  );
}

/** Returns a hint for rabbitmqadmin's `declare queue name=orders`, where rabbitctl would take `name=orders` as the name. */
function keysOf(argv: readonly string[], likely: string | undefined): string {
  const keyed = argv.find((word) => /^[a-z][a-z_]*=/.test(word));
  if (keyed === undefined || likely === undefined) return '';
  return `\nIts arguments take no ${keyed.replace(/=.*/s, '=')} prefix. See ${programName()} help ${likely.replace(/ -.*/, '')}`;
}

/** The error for a topic such as `plugins` with a missing or unknown subcommand. */
function unknownBelow(
  name: string,
  second: string | undefined,
  below: readonly string[],
  meant: string | undefined,
): UsageError {
  const all = `Available subcommands: ${below.join(', ')}.`;
  const guess = meant === undefined ? '' : `Did you mean '${meant}'?\n`;
  if (second === undefined) return new UsageError(`Command '${name}' needs a subcommand`, { hint: `${guess}${all}` });
  const likely = nearest(second, below);
  return notFound(`${name} ${second}`, meant ?? (likely === undefined ? undefined : `${name} ${likely}`), all);
}

const notFound = (typed: string, guess: string | undefined, others: string, beside = ''): UsageError =>
  new UsageError(`Command '${typed}' not found.`, {
    hint: guess === undefined ? others : `Did you mean '${guess}'?${beside}`,
  });

function others(name: string, argv: readonly string[], table: TableOfCommands): string {
  const ofOthers = table.tool === undefined ? '' : '\nRun as rabbitctl, this program has the commands of all tools.';
  return `${programName()} help lists all commands.${ofPlugin(name, argv, table, false)}${ofOthers}`;
}

/** Returns a hint on how to send the command to the node anyway. For a likely typo, only if the user named a node. */
function ofPlugin(name: string, argv: readonly string[], table: TableOfCommands, nodeNamed: boolean): string {
  if (mayBeOfPlugin(name, argv, table))
    return `\nFor a plugin command, specify the node: ${programName()} -n NODE ${name} …`;
  if (!nodeNamed || !isWordOfTool(name, table)) return '';
  return `\nThe command was not sent to the node. If a plugin adds it: ${commandToType('on-node', [table.tool ?? 'rabbitmqctl', name], { node: 'NODE' })} …`;
}

/**
 * True if the name is not a typo and may be an unknown plugin's command. A loose resemblance to a known command
 * (`greet`, `reset`) does not rule that out.
 */
export function mayBeOfPlugin(name: string, argv: readonly string[], table: TableOfCommands): boolean {
  if (!isWordOfTool(name, table)) return false;
  const second = commandLine(argv, table).name;
  const words = second === undefined ? [name] : [name, second];
  return otherWords(words, table.names) === undefined && !table.names.some((known) => isSlipOf(known, name));
}

/** Another tool's command or a topic name cannot be a plugin command. */
const isWordOfTool = (name: string, table: TableOfCommands): boolean =>
  /^[a-z]\w*$/.test(name) && table.elsewhere?.(name) === undefined && wordsAfter(name, table.names).length === 0;

/** True if `typed` is one letter off (two in a long name), or is only the start or end of `known`: `join`, `enable`. */
function isSlipOf(known: string, typed: string): boolean {
  if (known.startsWith(`${typed}_`) || known.endsWith(` ${typed}`)) return true;
  return slips(known.replaceAll('-', '_'), typed) <= (typed.length < 8 ? 1 : 2);
}

/** Maps a bare plural noun to its list command: `users` to `list_users`. */
const listOf = (noun: string, names: readonly string[]): string | undefined =>
  /^[a-z_]+s$/.test(noun) ? otherWords(['list', noun], names) : undefined;

/**
 * Guesses the command: `plugins enable` for `enable`, `forget_cluster_node` for `forget`, or else the closest name with
 * dashes or underscores. A destructive command counts as closest only for a small typo.
 */
function likelyName(name: string, names: readonly string[]): string | undefined {
  const whole = names.find((known) => known.endsWith(` ${name}`));
  const [begun, another] = names.filter((known) => known.startsWith(`${name}_`));
  const likely = nearest(name.replaceAll('-', '_'), names) ?? nearest(name.replaceAll('_', '-'), names);
  const harms = likely !== undefined && harmful.test(likely) && slips(likely, name.replaceAll('-', '_')) > 2;
  return whole ?? (another === undefined ? begun : undefined) ?? (harms ? undefined : likely);
}

const harmful =
  /^(clear|close|delete|disable|force|forget|kill|purge|remove|reset|restart|restore|shrink|shutdown|stop|suspend)/;

/** Returns a topic's subcommands, such as `list` and `enable` for `plugins`. */
const wordsAfter = (name: string, names: readonly string[]): readonly string[] =>
  names.filter((known) => known.startsWith(`${name} `)).map((known) => known.slice(name.length + 1));
