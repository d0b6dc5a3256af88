import { Errors, type Interfaces, Parser } from '@oclif/core';
import { toolOption } from '../../cluster/tool-words.ts';
import { CliError, UsageError } from '../../errors.ts';
import type { Arguments, CommandClass, Flags } from '../declaration/command.ts';
import { allFlags, takesSecret, usageLine } from '../declaration/command-syntax.ts';
import { type GlobalFlags, requestedFormatter } from '../flags/global.ts';
import { type Flag, flag, type OptionFlag, rabbitctlOnly } from '../flags/input.ts';
import type { ListOptions } from '../flags/list.ts';
import { invokedTool } from '../process/program.ts';
import { type BridgedLine, forOclif, unescapeValue, valueOptionsOf } from './bridge.ts';
import { withoutIdleOptions } from './idle-options.ts';

export interface ParsedInput {
  readonly args: Readonly<Record<string, unknown>>;
  readonly flags: Readonly<Record<string, unknown>> & GlobalFlags;
  /** The arguments for the node tool, without secrets and rabbitctl's own options. */
  readonly forward: readonly string[];
  /** The secret argument, if argv had it. */
  readonly secret: string | undefined;
  /** True if the command line has -p. */
  readonly namesVhost?: boolean;
  /** True if `args.columns` are the command's `httpColumns`, which the user did not name. */
  readonly hasHttpColumns?: boolean;
  /** The last of `args.columns`, which only --filter or --sort names. They are fetched, but not printed. */
  readonly hiddenColumns?: readonly string[];
  /** Set if `flags.vhost` comes from the cluster's entry. */
  readonly defaultVhost?: string;
}

/** Parses the arguments after the command name: the bridge first, then oclif's parser. Throws UsageError or DataError. */
export async function parseInput(
  command: CommandClass,
  name: string,
  argv: readonly string[],
  onTerminal = false,
): Promise<ParsedInput> {
  const beforeDashes = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  // Every command accepts `--help --all`.
  const takesAll = beforeDashes.includes('--help') || beforeDashes.includes('-?');
  const flags = { ...(takesAll && { all: rabbitctlOnly(flag('show the full help')) }), ...allFlags(command) };
  const verbatim = Object.values(command.args).some((arg) => arg.verbatim);
  const typed = fileAsArgument(command.args, forOclif(argv, flags, verbatim));
  if (typed.unknown.length > 0) {
    const { invalidOptions } = await import('./unknown-option.ts');
    throw invalidOptions(command, name, typed);
  }
  const wantsHelp = typed.options.includes('--help');
  const line = wantsHelp ? typed : withOtherColumns(command, withoutIdleOptions(command, name, typed), onTerminal);
  const words = wantsHelp || line.args.length === 0 ? [] : ['--', ...line.args];
  const parsed = await Parser.parse([...line.options, ...words], {
    flags: mapValues(flags, flagForParser),
    args: wantsHelp ? {} : argsForParser(command.args, line.args.length),
  }).catch((error: unknown) => {
    throw parserFailure(error, command, name, line.args);
  });
  const hasHttpColumns = typed.args.length === 0 && line.args.join(' ') === command.httpColumns;
  const forwarded = hasHttpColumns ? line.args.filter((column) => !command.ownColumns?.includes(column)) : line.args;
  const input = {
    args: mapValues(parsed.args, (value) => (Array.isArray(value) ? value.flat() : value)),
    flags: parsed.flags as ParsedInput['flags'],
    namesVhost: parsed.raw.some((token) => token.type === 'flag' && token.flag === 'vhost'),
    ...(hasHttpColumns && { hasHttpColumns }),
    ...buildForwardedArgs(command, flags, parsed, forwarded),
  };
  return withHiddenColumns(command, input, line.args.length === 0);
}

/** Adds the columns that --filter and --sort need. A node tool takes neither option, so default columns are those of HTTP. */
function withHiddenColumns(command: CommandClass, input: ParsedInput, areDefault: boolean): ParsedInput {
  const { args, flags, forward } = input;
  const { filter = [], sort = '' } = flags as ListOptions;
  const known = selectableColumns(command, input).filter((column) => column !== 'vhost' || !flags['all-vhosts']);
  if (known.length === 0) return input;
  const used = new Set([...filter.map(({ column }) => column), sort.replace(/^-/, '')]);
  const lackedBy = (shown: readonly string[]) => known.filter((column) => used.has(column) && !shown.includes(column));
  const named = args.columns as readonly string[];
  if (lackedBy(named).length === 0) return input;
  const shown = (areDefault ? command.httpColumns?.split(' ') : undefined) ?? named;
  const hiddenColumns = lackedBy(shown);
  const columns = [...shown, ...hiddenColumns];
  const changed = { args: { ...args, columns }, forward: withColumns(command, forward, columns) };
  return { ...input, ...changed, hasHttpColumns: false, hiddenColumns };
}

/** The columns that a list can add to those of this command line. None if the command or an option chooses them. */
export function selectableColumns(command: CommandClass, { args, flags }: ParsedInput): readonly string[] {
  const isChosen = flags.verbose || flags['group-clients'] || !Array.isArray(args.columns) || args.columns.length === 0;
  return command.returnsRows && !isChosen ? (command.args.columns?.choices ?? []) : [];
}

/** For a line that cannot be parsed: whether it has this switch, and no unknown option. */
export function hasSwitch(command: CommandClass, argv: readonly string[], name: string): boolean {
  const flags = allFlags(command);
  const options = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  // The bridge stops at a switch with a wrong value, and drops all other options if one lacks its value.
  const { unknown } = forOclif(
    options.map((word) => word.replace(/^(--[^=]+)=.*/s, '$1=true')),
    flags,
  );
  const last = options.findLast((word) => new RegExp(`^--(no-)?${name}(=|$)`).test(word));
  return unknown.length === 0 && last !== undefined && !/^--no-|=false$/.test(last);
}

const mapValues = <A, B>(record: Readonly<Record<string, A>>, change: (value: A) => B): Record<string, B> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));

/** Unless the user names columns, `--output wide` shows more, and a table on a terminal shows no pids. */
function withOtherColumns(command: CommandClass, line: BridgedLine, onTerminal: boolean): BridgedLine {
  const has = (pattern: RegExp) => line.options.some((option) => pattern.test(option));
  const isForPeople = onTerminal && invokedTool() === undefined && !has(/^--(output=|formatter=|json$)/);
  const needsHttp = command.flags.vhost?.narrows && has(/^--vhost=/);
  const columns =
    (has(/^--output=wide$/) ? command.wideColumns : undefined) ??
    (isForPeople || needsHttp ? command.httpColumns : undefined);
  return columns === undefined || line.args.length > 0 ? line : { ...line, args: columns.split(' ') };
}

/** rabbitmqadmin has `--file backup.json` where rabbitmqctl has an argument. */
function fileAsArgument(args: Arguments, line: BridgedLine): BridgedLine {
  const file = line.options.find((option) => option.startsWith('--file='));
  if (args.file === undefined || file === undefined || line.args.length > 0) return line;
  const options = line.options.filter((option) => option !== file);
  return { ...line, options, args: [unescapeValue(file.slice('--file='.length))] };
}

/**
 * Without `ignoreStdin` oclif reads an omitted argument from stdin, and so takes the lines of a `while read` loop. It also
 * refuses an optional argument before a list (`eval`), so a given argument counts as required and an omitted one is left out.
 */
function argsForParser(args: Arguments, count: number): Arguments {
  const entries = Object.entries(args).map(
    ([name, arg], index) => [name, { ...arg, ignoreStdin: true, required: arg.required || index < count }] as const,
  );
  return Object.fromEntries(entries.filter(([, arg]) => arg.required || arg.default !== undefined));
}

/** Copies the flag, because oclif mutates it. oclif also rewrites error messages, so a CliError is wrapped as the cause. */
function flagForParser(spec: Flag): Flag {
  if (spec.type === 'boolean') return { ...spec };
  const parse: OptionFlag<unknown>['parse'] = (word, ...rest) =>
    spec.parse(unescapeValue(word), ...rest).catch((cause: unknown) => {
      throw cause instanceof CliError ? new Error(cause.message, { cause }) : cause;
    });
  return { ...spec, parse };
}

/** Translates an oclif parser error into rabbitmqctl's wording. `oclif.exitCodes` in package.json sets the exit code. */
function parserFailure(error: unknown, command: CommandClass, name: string, words: readonly string[]): unknown {
  if (error instanceof Error && error.cause instanceof CliError) return error.cause;
  if (!(error instanceof Errors.CLIError)) return error;
  const message =
    ('args' in error && argumentCountProblem(command, words)) ||
    error.message.replaceAll('\nSee more help with --help', '');
  const { exit } = error.oclif;
  return new UsageError(message, { hint: usageLine(name, command), ...(exit !== undefined && { exitCode: exit }) });
}

function argumentCountProblem(command: CommandClass, words: readonly string[]): string | undefined {
  const names = Object.keys(command.args);
  const missing = names.slice(words.length).filter((key) => command.args[key]?.required);
  if (missing.length > 0)
    return `not enough arguments: ${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`;
  const surplus = words.slice(names.length).map((word) => JSON.stringify(word));
  if (surplus.length === 0) return undefined;
  // The surplus may be the rest of an unquoted password, or of a URI that has one.
  return takesSecret(command) || words.some((word) => /amqps?:/i.test(word))
    ? 'too many arguments'
    : `too many arguments: ${surplus.join(' ')}`;
}

function buildForwardedArgs(
  command: CommandClass,
  specs: Flags,
  { args: values, flags, raw }: Interfaces.ParserOutput,
  words: readonly string[],
) {
  const args = Object.values(command.args);
  const names = Object.keys(command.args);
  const publicArgs = words
    .map((word, index) => (args[index]?.forwardsParsed ? String(values[names[index] ?? '']) : word))
    .filter((_, index) => !args[index]?.secret);
  const options = raw.flatMap((token) => {
    if (token.type === 'arg' || token.flag === 'formatter' || specs[token.flag]?.rabbitctlOnly) return [];
    if (specs[token.flag]?.forwardsParsed) return toolOption(token.flag, String(flags[token.flag]));
    return specs[token.flag]?.type === 'option' ? toolOption(token.flag, unescapeValue(token.input)) : [token.input];
  });
  const formatter = requestedFormatter({ ...flags, json: specs.json?.rabbitctlOnly === true && flags.json });
  const dashes = publicArgs.some((word) => word.startsWith('-')) ? ['--'] : [];
  return {
    forward: [...options, ...(formatter === undefined ? [] : ['--formatter', formatter]), ...dashes, ...publicArgs],
    secret: words.find((_, index) => args[index]?.secret),
  };
}

/** Replaces the columns in the forwarded arguments of a list. */
export function withColumns(
  command: CommandClass,
  forward: readonly string[],
  columns: readonly string[],
): readonly string[] {
  const valueOptions = valueOptionsOf(allFlags(command));
  const isKept = (word: string, at: number) =>
    valueOptions.has(forward[at - 1] ?? '') || (word.startsWith('--') && word !== '--verbose');
  return [...forward.filter(isKept), ...columns];
}
