import { commandToType } from '../advice.js';
import { UsageError } from '../errors.js';
import { nearest, slips } from '../nearest.js';
import { commandLine } from './bridge.js';
import { programName } from './called-as.js';
import { otherWords } from './other-words.js';
import type { TableOfCommands } from './table-of-commands.js';

/**
 * Says so, and what may have been meant: the words of another tool, a typing error, or what a plugin adds.
 * `nodeNamed`: there was one to ask, and it was not asked.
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
  // `list queues` is no `rabbitmq-plugins list`.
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

/** rabbitmqadmin's `declare queue name=orders`: taken as it stands, the name would be `name=orders`. */
function keysOf(argv: readonly string[], likely: string | undefined): string {
  const keyed = argv.find((word) => /^[a-z][a-z_]*=/.test(word));
  if (keyed === undefined || likely === undefined) return '';
  return `\nIts words have no ${keyed.replace(/=.*/s, '=')} before them: ${programName()} help ${likely.replace(/ -.*/, '')}`;
}

/** The first word of `plugins list`, and the second is none of those, or not there. */
function unknownBelow(
  name: string,
  second: string | undefined,
  below: readonly string[],
  meant: string | undefined,
): UsageError {
  const all = `There are ${below.join(', ')}.`;
  const guess = meant === undefined ? '' : `Did you mean '${meant}'?\n`;
  if (second === undefined) return new UsageError(`Command '${name}' takes a word more`, { hint: `${guess}${all}` });
  const likely = nearest(second, below);
  return notFound(`${name} ${second}`, meant ?? (likely === undefined ? undefined : `${name} ${likely}`), all);
}

const notFound = (typed: string, guess: string | undefined, others: string, beside = ''): UsageError =>
  new UsageError(`Command '${typed}' not found.`, {
    hint: guess === undefined ? others : `Did you mean '${guess}'?${beside}`,
  });

function others(name: string, argv: readonly string[], table: TableOfCommands): string {
  const ofOthers = table.tool === undefined ? '' : '\nrabbitctl, called by its own name, has those of all tools.';
  return `${programName()} help lists all commands.${ofPlugin(name, argv, table, false)}${ofOthers}`;
}

/** How the node is asked all the same. Where a typing error is the likely reason only those are told who named a node. */
function ofPlugin(name: string, argv: readonly string[], table: TableOfCommands, nodeNamed: boolean): string {
  if (mayBeOfPlugin(name, argv, table))
    return `\nOne that a plugin adds is found on its node: ${programName()} -n NODE ${name} …`;
  if (!nodeNamed || !isWordOfTool(name, table)) return '';
  return `\nThe node was not asked. If a plugin adds it: ${commandToType('on-node', [table.tool ?? 'rabbitmqctl', name], { node: 'NODE' })} …`;
}

/**
 * What a slip of the finger does not explain may be a command of a plugin that we know nothing of: being somewhat like one
 * of ours (`greet` and `reset`) is no reason not to ask a node for it.
 */
export function mayBeOfPlugin(name: string, argv: readonly string[], table: TableOfCommands): boolean {
  if (!isWordOfTool(name, table)) return false;
  const second = commandLine(argv, table).name;
  const words = second === undefined ? [name] : [name, second];
  return otherWords(words, table.names) === undefined && !table.names.some((known) => isSlipOf(known, name));
}

/** What we know to be of another tool, or to be half a command of ours, is no plugin's. */
const isWordOfTool = (name: string, table: TableOfCommands): boolean =>
  /^[a-z]\w*$/.test(name) && table.elsewhere?.(name) === undefined && wordsAfter(name, table.names).length === 0;

/** One letter wrong, two in a long word, or the word's beginning or end alone: `join`, `enable`. */
function isSlipOf(known: string, typed: string): boolean {
  if (known.startsWith(`${typed}_`) || known.endsWith(` ${typed}`)) return true;
  return slips(known.replaceAll('-', '_'), typed) <= (typed.length < 8 ? 1 : 2);
}

/** `users` as `list_users`: who says only what it is about wants to see it. */
const listOf = (noun: string, names: readonly string[]): string | undefined =>
  /^[a-z_]+s$/.test(noun) ? otherWords(['list', noun], names) : undefined;

/**
 * `enable` is meant as `plugins enable`, `forget` as `forget_cluster_node`; else the name most like it, written with dashes or
 * without. What does harm is guessed only where a finger slipped.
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

/** `list` and `enable` of `plugins list`, `plugins enable`. */
const wordsAfter = (name: string, names: readonly string[]): readonly string[] =>
  names.filter((known) => known.startsWith(`${name} `)).map((known) => known.slice(name.length + 1));
