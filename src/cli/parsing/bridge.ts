import { UsageError } from '../../errors.ts';
import type { Flags } from '../declaration/command.ts';
import { globalFlags } from '../flags/global.ts';
import type { Flag } from '../flags/input.ts';

// Rewrites a rabbitmqctl-style command line for oclif.

/** What the bridge needs of the table of commands. */
interface KnownCommands {
  readonly names: readonly string[];
  readonly tool?: string;
  describe(name: string): Record<'valueOptions' | 'shortSwitches', readonly string[]> | undefined;
}

export interface CommandLine {
  /** The presumed command name; undefined if there are only options. */
  readonly name: string | undefined;
  readonly argv: readonly string[];
  /** Number of arguments before the name. */
  readonly before: number;
}

/** Takes the command's name out of the line. Options may precede it, and may separate the two words of `plugins list`. */
export function splitCommandLine(argv: readonly string[], table: KnownCommands): CommandLine {
  // A command's own switch may have the letter of a global option that takes a value, and may precede its name.
  for (const name of argv.map((word) => respelled(word, table)).filter((word) => table.names.includes(word))) {
    const ownSwitches = table.describe(name)?.shortSwitches.filter((letter) => globalValueOptions.has(letter)) ?? [];
    const line = ownSwitches.length === 0 ? undefined : firstWord(argv, table, ownSwitches);
    if (line?.name === name) return line;
  }
  const first = firstWord(argv, table);
  if (!isTopic(first.name, table)) return first;
  const second = firstWord(first.argv, table);
  const fullName = `${first.name} ${second.name ?? ''}`;
  return table.names.includes(fullName) ? { ...second, name: fullName } : first;
}

/** True for `plugins` of `plugins list`. */
export const isTopic = (name: string | undefined, { names }: KnownCommands): boolean =>
  names.some((known) => known.startsWith(`${name} `));

function firstWord(argv: readonly string[], table: KnownCommands, ownSwitches: readonly string[] = []): CommandLine {
  let valueOptions = globalValueOptions;
  let at = 0;
  while (/^-./s.test(argv[at] ?? '')) {
    const word = normaliseDashes(argv[at++] ?? '');
    if (word === '--') break;
    // Command-specific options may also precede the name.
    if (valueOptions === globalValueOptions && !isGlobalOption(word))
      valueOptions = new Set([
        ...valueOptions,
        ...table.names.flatMap((name) => table.describe(name)?.valueOptions ?? []),
      ]);
    if (takesNextWord(word, new Set([...valueOptions].filter((option) => !ownSwitches.includes(option))))) at++;
  }
  const word = argv[at];
  return { name: word && respelled(word, table), argv: argv.toSpliced(at, 1), before: Math.min(at, argv.length) };
}

/** `list-queues` means `list_queues`, and `describe_queue` means `describe-queue`, except under a node tool's name. */
export function respelled(word: string, { names, tool }: KnownCommands): string {
  if (tool !== undefined || !/^[a-z\d]+[-_]/.test(word) || names.includes(word)) return word;
  const dashed = word.replaceAll('_', '-');
  return names.flatMap((name) => name.split(' ')).find((known) => known.replaceAll('_', '-') === dashed) ?? word;
}

const globalValueOptions = valueOptionsOf(globalFlags);

/** True for a global option or a group of short global options. */
export const isGlobalOption = (word: string): boolean =>
  splitShortOptions(word, globalValueOptions).every((option) => findFlagName(option, globalFlags) !== undefined);

export interface BridgedLine {
  /** One element per option, in oclif's spelling. An option without its value is passed alone, so that oclif reports it. */
  readonly options: readonly string[];
  readonly args: readonly string[];
  /** Options that the command lacks. oclif would parse their values as arguments and could show a password in the error. */
  readonly unknown: readonly string[];
  /** The names of options whose value a later, different value has replaced. */
  readonly replaced: readonly string[];
}

/**
 * Respells the arguments after the command name. With `verbatim`, options end at the first positional argument. Throws
 * UsageError.
 */
export function forOclif(argv: readonly string[], flags: Flags, verbatim = false): BridgedLine {
  const rest = [...argv];
  // Keyed by name, so the last of a repeated option wins, unless the option takes several values.
  const options = new Map<string, string>();
  const args: string[] = [];
  const unknown = new Set<string>();
  const replaced: string[] = [];
  let lacksValue: string | undefined;
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (!/^-./s.test(word) || /^-\d+(\.\d+)?$/.test(word)) {
      args.push(word);
      if (verbatim) break;
      continue;
    }
    for (const [option, inline] of splitOptions(normaliseDashes(word), flags)) {
      const name = findFlagName(option, flags);
      if (name === undefined) unknown.add(normaliseDashes(word));
      else if (flags[name]?.type === 'boolean') {
        const spelled = normaliseSwitch(name, option, inline);
        if (findFlagName(spelled, flags) === undefined) unknown.add(spelled);
        else options.set(name, spelled);
      } else {
        const value = inline ?? rest.shift();
        // The node tools have no --output, so it may be the value of their options.
        const isFlag = ![undefined, 'output'].includes(findFlagName(value ?? '', flags));
        const isOption = inline === undefined && !flags[name]?.dashed && isFlag;
        if (value === undefined || isOption) lacksValue ??= `--${name}`;
        else if (flags[name]?.multiple)
          options.set(`${name} ${options.size}`, spellOption(name, value, flags, undefined));
        else {
          const spelled = spellOption(name, value, flags, options.get(name));
          if (!flags[name]?.accumulates && (options.get(name) ?? spelled) !== spelled) replaced.push(name);
          options.set(name, spelled);
        }
      }
    }
  }
  if (lacksValue !== undefined) return { options: [lacksValue], args: [], unknown: [...unknown], replaced };
  return { options: [...options.values()], args: [...args, ...rest], unknown: [...unknown], replaced };
}

const spellOption = (name: string, value: string, flags: Flags, earlier: string | undefined): string =>
  flags[name]?.accumulates && earlier !== undefined ? `${earlier},${value}` : `--${name}=${value.replace(/^-/, '\0-')}`;

/**
 * Removes the NUL that the bridge prepends to stop oclif from reading the value `-name` as option `-n`. Real arguments
 * never contain NUL.
 */
export const unescapeValue = (value: string): string => value.replace(/^\0/, '');

/** `--vhost=a` holds one option with its value; `-qpa` and `-qp=a` hold `-q`, and `-p` with its value. */
function splitOptions(word: string, flags: Flags): readonly (readonly [option: string, value?: string | undefined])[] {
  if (word === '-h' && findFlagName(word, flags) === undefined) return [['--help']];
  if (word.startsWith('--')) return [[word.replace(/=.*/s, ''), /=(.*)/s.exec(word)?.[1]]];
  const letters = word
    .slice(1)
    .split('')
    .map((letter) => `-${letter}`);
  const valueOptions = valueOptionsOf(flags);
  const count = letters.findIndex((letter) => valueOptions.has(letter)) + 1 || letters.length;
  const value = count < letters.length ? word.slice(count + 1).replace(/^=/, '') : undefined;
  return letters.slice(0, count).map((letter) => [letter, valueOptions.has(letter) ? value : undefined]);
}

/** The flag that `-p`, `--vhost` or `--no-color` means. */
const findFlagName = (option: string, flags: Flags): string | undefined =>
  Object.entries(flags).find(
    ([name, flag]) =>
      option === `--${name}` ||
      (flag.char !== undefined && option === `-${flag.char}`) ||
      (flag.type === 'boolean' && flag.allowNo && option === `--no-${name}`),
  )?.[0];

/** `--online=false` becomes `--no-online`. */
function normaliseSwitch(name: string, option: string, value = 'true'): string {
  if (option === `--no-${name}` || value === 'false') return `--no-${name}`;
  if (value === 'true') return `--${name}`;
  throw new UsageError(`--${name} is a switch and does not take the value "${value}"`);
}

/** The names and letters, with their dashes, of the options that take a value. */
export function valueOptionsOf(specs: Readonly<Record<string, Pick<Flag, 'type' | 'char'>>>): ReadonlySet<string> {
  return new Set(
    Object.entries(specs)
      .filter(([, spec]) => spec.type === 'option')
      .flatMap(([name, spec]) => (spec.char === undefined ? [`--${name}`] : [`--${name}`, `-${spec.char}`])),
  );
}

/** True if the next argument is the option's value, as for `--node`, `-n` and `-qn`. `-nx` includes its value. */
export function takesNextWord(word: string, valueOptions: ReadonlySet<string>): boolean {
  if (!isShortOptionGroup(word)) return valueOptions.has(word);
  const letters = [...word.slice(1)];
  return letters.findIndex((letter) => valueOptions.has(`-${letter}`)) === letters.length - 1;
}

/** Splits `-qn` into `-q` and `-n`, up to the first letter that takes a value. Other arguments stay unchanged. */
export function splitShortOptions(word: string, valueOptions: ReadonlySet<string>): readonly string[] {
  if (!isShortOptionGroup(word)) return [word];
  const letters = [...word.slice(1)];
  const valueIndex = letters.findIndex((letter) => valueOptions.has(`-${letter}`));
  return letters.slice(0, valueIndex === -1 ? undefined : valueIndex + 1).map((letter) => `-${letter}`);
}

const isShortOptionGroup = (word: string): boolean => /^-[^-=]{2,}$/.test(word);

/** Normalises `--apply_to` to `--apply-to`. Other arguments stay unchanged. */
export const normaliseDashes = (word: string): string => word.replace(/^--[^=]+/s, (name) => name.replaceAll('_', '-'));
