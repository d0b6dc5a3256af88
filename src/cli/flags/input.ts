import { Args, type Command, Flags, type Interfaces } from '@oclif/core';
import type { NameKind } from '../../cluster/live-names.ts';
import { DataError, type ErrorFacts, UsageError } from '../../errors.ts';
import { commandHere } from '../../text/advice.ts';
import { likelyMeaning, parseDuration, parseSize, plainVersion, rounded } from '../../text/quantities.ts';

// oclif arguments and flags with the defaults and error texts that all commands share.

export type Arg<T> = Interfaces.Arg<T>;
export type OptionFlag<T> = Interfaces.OptionFlag<T>;
type Letter = Interfaces.AlphabetLowercase | Interfaces.AlphabetUppercase;

/** An oclif argument with the properties that rabbitctl adds. */
export type Argument = Command.Arg & {
  /** Values that completion offers. oclif's `options` would also refuse other values, with its own text and exit code. */
  readonly choices?: readonly string[];
  /** The kind of objects whose names completion offers, if the name of the argument does not say it. */
  readonly names?: NameKind;
  /** Its first word may be the action of an operation, such as `plan`. */
  readonly takesAction?: boolean;
  /** Option parsing stops at this argument. */
  readonly verbatim?: boolean;
  /** Never shown and never forwarded in argv: the node tool reads it from stdin. */
  readonly secret?: boolean;
  /** The node tool gets the parsed value instead of the typed text. */
  readonly forwardsParsed?: boolean;
};

/** An oclif flag with the properties that rabbitctl adds. */
export type Flag = Command.Flag & {
  readonly choices?: readonly string[];
  /** Its value may look like an option: `--sort -n`. */
  readonly dashed?: boolean;
  /** The node tool lacks this option, so it is never forwarded. */
  readonly rabbitctlOnly?: boolean;
  /** The node tool gets the parsed value instead of the typed text: 300 for `5m`. */
  readonly forwardsParsed?: boolean;
  /** Takes comma-separated pairs, and a repetition adds to them. Of global options, the last one wins. */
  readonly accumulates?: boolean;
  /** For a -p without `default`: the command then takes `/`, so a cluster's default virtual host applies. */
  readonly defaultsToRoot?: boolean;
  /** A global option that the node tools accept everywhere. It is refused, except under a tool's name. */
  readonly ignored?: boolean;
  /** Has an effect only together with one of these options, and is refused without. */
  readonly belongsTo?: readonly string[];
  /** The hint for that refusal. */
  readonly instead?: string;
  /** Has no effect together with one of these options, and is then refused. */
  readonly overriddenBy?: readonly string[];
  /** The only actions of an operation that take it. */
  readonly actions?: readonly string[];
  /** The action `status` takes it, unlike other options. */
  readonly selectsRun?: boolean;
  /** For a -p that the node tool ignores. With it there is no fallback, and under the tool's name it stays ignored. */
  readonly narrows?: boolean;
};

/** The parsed values of `static args` or `static flags`. */
export type Values<Inputs> = { readonly [Name in keyof Inputs]: ValueOf<Inputs[Name]> };

type ValueOf<Input> =
  Input extends Interfaces.BooleanFlag<infer T>
    ? T
    : Input extends OptionFlag<infer T>
      ? T
      : Input extends Arg<infer T>
        ? T
        : never;

/** Turns the text of the argument or option `name` into its value. Throws UsageError or DataError. */
type Parse<T> = (word: string, name: string) => T;

/** A required argument with its own parser. */
export const argument = <T>(description: string, parse: Parse<T>, choices?: readonly string[]): Arg<T> =>
  Args.custom<T>({ parse: async (word, _, { name }) => parse(word, name) })({ description, required: true, choices });

export const text = (description: string): Arg<string> => Args.string({ description, required: true });

/** JSON, kept as typed (the banner repeats it) and parsed when it is used, as rabbitmqctl does. */
export const json = (description: string): Arg<JsonText> => argument(description, jsonText);

export const optional = <T>(arg: Arg<T>) => ({ ...arg, required: false }) as Arg<T | undefined>;

export const secret = <A extends Argument>(arg: A): A => ({ ...arg, secret: true });

export const withAction = <A extends Argument>(arg: A): A => ({ ...arg, takesAction: true });

export const naming = <A extends Argument>(kind: NameKind, arg: A): A => ({ ...arg, names: kind });

/** Each argument becomes a list, and `parseInput` joins the lists. */
const list = Args.custom<readonly string[]>({ multiple: true, parse: async (word) => [word] });

/** All remaining arguments, perhaps none. */
export const words = (description: string): Arg<readonly string[]> => list({ description, default: [] });

/** All remaining arguments, including options. `choices` are for the first one. */
export const verbatim = (description: string, choices?: readonly string[]): Arg<readonly string[]> =>
  list({ description, default: [], verbatim: true, choices });

/** Column names, as separate arguments (`list_queues name messages`) or comma-separated. */
export const columnsOf = (all: readonly string[], defaults: readonly string[]): Arg<readonly string[]> =>
  list({
    description: `columns: ${all.join(', ')}; default ${defaults.join(' ')}`,
    choices: all,
    default: defaults,
    // The usage of rabbitmqctl says `name, messages`.
    parse: async (word) =>
      word
        .split(',')
        .filter((column) => column !== '')
        .map((column) => column.trim()),
  });

/** A switch that is undefined unless `--NAME` or `--no-NAME` is given. */
export const optionalFlag = (description: string, char?: Letter): Interfaces.BooleanFlag<boolean | undefined> =>
  Flags.boolean({ description, allowNo: true, ...(char && { char }) });

/** A switch that is off by default. */
export const flag = (description: string, char?: Letter): Interfaces.BooleanFlag<boolean> =>
  Flags.boolean({ description, allowNo: true, default: false, ...(char && { char }) });

/** An option that takes any text. */
export const option = (description: string, char?: Letter): OptionFlag<string | undefined> =>
  Flags.string({ description, ...(char && { char }) });

/** An option with its own parser. */
export const parsedOption = <T>(description: string, parse: Parse<T>, choices?: readonly string[]) =>
  Flags.custom<unknown>({ parse: async (word, _, { name }) => parse(word, name) })({
    description,
    choices,
  }) as OptionFlag<T | undefined>;

/** An option of rabbitctl that may be repeated, with one value each time. */
export const repeatedOption = <T>(description: string, parse: Parse<T>) =>
  ({
    ...parsedOption(`${description}; may be repeated`, parse),
    multiple: true,
    multipleNonGreedy: true,
    default: [],
    rabbitctlOnly: true,
  }) as unknown as OptionFlag<readonly T[]>;

/** The same option with another default. */
export const withDefault = <T, const D extends T | undefined>(base: OptionFlag<T>, value: D) =>
  ({ ...base, default: value }) as OptionFlag<undefined extends D ? T | undefined : NonNullable<T>>;

/** Unlike `Flags.integer` it takes `+5`, as rabbitmqctl does. */
export function parseInteger(word: string, name: string): number {
  if (/^[+-]?\d+$/.test(word)) return Number(word);
  throw new UsageError(`--${name} takes a whole number, not "${word}"`, suggestInteger(word, name));
}

const suggestInteger = (word: string, name: string): ErrorFacts =>
  /^[1-9]\d{0,14}$/.test(likelyMeaning(word)) ? suggestValue(name, likelyMeaning(word)) : {};

/** The facts of an error that proposes another value for an option. */
export function suggestValue(option: string, value: string): ErrorFacts {
  const words = [`--${option}`, value];
  return { hint: `Did you mean ${commandHere(words)}?`, correction: { option, words } };
}

export const integer = <D extends number | undefined>(description: string, value: D, char?: Letter) =>
  withDefault<number | undefined, D>({ ...parsedOption(description, parseInteger), ...(char && { char }) }, value);

/** An option with a fixed set of values. */
export function oneOf<const T extends string, const Default extends T | undefined = T>(
  description: string,
  choices: readonly T[],
  value: Default,
  parse: Parse<T> = (word, name) => {
    const found = choices.find((choice) => choice === word);
    if (found !== undefined) return found;
    throw new UsageError(`--${name} takes one of ${choices.join(', ')}, not "${word}"`);
  },
): OptionFlag<T | Default> {
  const parsed = parsedOption(`${description}: ${choices.join(', ')}`, parse, choices);
  return { ...parsed, default: value } as OptionFlag<T | Default>;
}

/** An option that takes some of `choices`, separated by commas. */
export const someOf = <T extends string>(description: string, choices: readonly T[]) =>
  rabbitctlOnly(
    parsedOption(
      `${description}, separated by commas: ${choices.join(', ')}`,
      (words, name): readonly T[] =>
        words.split(',').map((word) => {
          const found = choices.find((choice) => choice === word.trim());
          if (found !== undefined) return found;
          throw new UsageError(`--${name}: unknown name "${word}"`, { hint: `Valid names: ${choices.join(', ')}.` });
        }),
      choices,
    ),
  );

/** Marks an option that only rabbitctl has. */
export const rabbitctlOnly = <F extends Flag>(spec: F): F => ({ ...spec, rabbitctlOnly: true });

/** Names the option's value in the help, where `valueName` would be wrong. */
export const takes = <F extends Flag>(helpValue: string, spec: F): F => ({ ...spec, helpValue });

export const forwardsParsed = <S extends Flag | Argument>(spec: S): S => ({ ...spec, forwardsParsed: true });

export const belongsTo = <F extends Flag>(options: readonly string[], spec: F): F => ({ ...spec, belongsTo: options });

export const overriddenBy = <F extends Flag>(option: string, spec: F): F => ({ ...spec, overriddenBy: [option] });

export const accumulates = <F extends Flag>(spec: F): F => ({ ...spec, accumulates: true });

export const vhost = Flags.string({ description: 'virtual host', char: 'p', default: '/' });

/** Like `vhost`, for a command that must know whether the option was given. */
export const optionalVhost = { ...option('virtual host; default /', 'p'), defaultsToRoot: true };

/** For a command whose node tool covers the clients of all virtual hosts. */
export const narrowingVhost = { ...rabbitctlOnly(option('only in this virtual host; needs HTTP', 'p')), narrows: true };

/** For a command that evaluates code, which gets the options as variables. */
export const boundVhost = option('value of the option vhost, which the code can read', 'p');

/** For the lists of plugins. */
export const verbose = flag('all columns', 'V');

/** A duration option, parsed to ms: `90` (seconds), `500ms`, `90s`, `15m`, `1h`, `7d`. */
export function duration<T extends number | undefined>(description: string, defaultMs: T) {
  return rabbitctlOnly(
    withDefault(
      takes(
        'DURATION',
        parsedOption(description, (word: string, name: string): number => {
          const ms = rounded((parseDuration(word, 'second') ?? 0) * 1000);
          if (ms) return ms;
          const meant = likelyMeaning(word);
          throw notADuration(word, name, parseDuration(meant, 'second') ? meant : undefined);
        }),
      ),
      defaultMs,
    ),
  );
}

const notADuration = (word: string, name: string, meant: string | undefined): UsageError =>
  new UsageError(
    `--${name} takes a duration such as 90, 90s, 15m or 1h, not "${word}"`,
    meant === undefined ? {} : suggestValue(name, meant),
  );

/** Parses a duration to a whole number of `unit`. A bare number may have a sign, as in rabbitmqctl. Throws UsageError. */
export function parseWholeDuration(word: string, name: string, unit: 'second' | 'millisecond' = 'second'): number {
  const value = /^[+-]\d+$/.test(word) ? Number(word) : parseDuration(word, unit);
  if (value === undefined) {
    const meant = likelyMeaning(word);
    throw notADuration(word, name, Number.isInteger(parseDuration(meant, unit)) ? meant : undefined);
  }
  if (Number.isInteger(value)) return value;
  throw new UsageError(`--${name} takes whole ${unit}s, not "${word}"`, suggestValue(name, String(Math.ceil(value))));
}

/** A duration option, parsed to whole seconds. */
export const seconds = <D extends number | undefined>(description: string, value: D, char?: Letter) =>
  forwardsParsed(
    withDefault<number | undefined, D>(
      { ...parsedOption(description, parseWholeDuration), helpValue: 'SECONDS', ...(char && { char }) },
      value,
    ),
  );

/** A duration option, parsed to whole milliseconds, which is also the unit of a bare number. */
export const milliseconds = (description: string, value: number) =>
  forwardsParsed(
    withDefault(
      takes(
        'MS',
        parsedOption(description, (word, name) => parseWholeDuration(word, name, 'millisecond')),
      ),
      value,
    ),
  );

/** A size option, parsed to bytes. */
export const byteSize = (description: string) =>
  parsedOption(description, (word, name) => {
    const bytes = /^[+-]\d+$/.test(word) ? Number(word) : parseSize(word);
    if (bytes !== undefined && Number.isInteger(bytes)) return bytes;
    const meant = likelyMeaning(word);
    throw new UsageError(
      `--${name} takes a size such as 500, 64KiB or 2MB, not "${word}"`,
      Number.isInteger(parseSize(meant)) ? suggestValue(name, meant) : {},
    );
  });

/** The version of a release or a package. */
export const versionOption = (description: string) => takes('VERSION', parsedOption(description, plainVersion));

/**
 * JSON text from the command line. `parse` throws DataError with the node tool's exit code 69, pointing at the bad
 * character.
 */
export interface JsonText {
  readonly text: string;
  /** `read` turns the text into a value once it is known to be JSON; JSON.parse when not given. */
  parse(read?: (text: string) => unknown): unknown;
}

/** Keeps the text; nothing is parsed before `parse` is called. `name` is the argument's, for the message. */
export function jsonText(text: string, name: string): JsonText {
  return { text, parse: (read) => parseJson(text, name, read) };
}

function parseJson(text: string, name: string, read?: (text: string) => unknown): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return read === undefined ? value : read(text);
  } catch (cause) {
    const at = faultPosition(text, cause);
    throw new DataError(`${name} is not valid JSON: ${describeFault(text, at)}`, {
      hint: pointAtFault(text, at),
      exitCode: 69,
      cause,
    });
  }
}

/** Most V8 messages include the position; the one for unexpected end of input does not. */
function faultPosition(text: string, cause: unknown): number {
  const position = /position (\d+)/.exec(String(cause))?.[1];
  if (position !== undefined) return Number(position);
  const quoted = /Unexpected token '(.+)', /su.exec(String(cause))?.[1];
  const found = quoted === undefined ? -1 : text.indexOf(quoted);
  return found === -1 ? text.length : found;
}

function describeFault(text: string, at: number): string {
  const character = text.codePointAt(at);
  if (character === undefined) return 'unexpected end of input';
  const place = [...text.slice(0, at)].length + 1;
  return `unexpected ${JSON.stringify(String.fromCodePoint(character))} at character ${place}`;
}

/** The text around the fault on one line, and a caret under it. */
function pointAtFault(text: string, at: number): string {
  const before = [...text.slice(0, at)].slice(-40);
  const after = [...text.slice(at)].slice(0, 30);
  const shown = [...before, ...after].map((character) => (character < ' ' ? ' ' : character));
  return `${shown.join('')}\n${' '.repeat(before.length)}^`;
}

/** Parses a positive integer. Throws UsageError. */
export function parsePositiveInteger(word: string, name: string): number {
  if (/^[1-9]\d{0,14}$/.test(word)) return Number(word);
  throw new UsageError(`--${name} takes a positive integer, not "${word}"`, suggestInteger(word, name));
}

/** True for an integer with an optional unit. Units vary by version, so only those unknown to all versions are rejected. */
export const isAmount = (word: string): boolean => /^[+-]?\d+(?:[kmgtp]?i?b?)$/i.test(word);

/** Respells a size that the node tools refuse, for a suggestion: `1.5GB` is `1500MB`. */
export function likelyAmount(word: string): string | undefined {
  const meant = likelyMeaning(word);
  const bytes = parseSize(meant);
  if (bytes === undefined || !Number.isSafeInteger(bytes)) return undefined;
  if (bytes % 1e6 === 0) return `${bytes / 1e6}MB`;
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}MiB` : String(bytes);
}

/** Parses an integer or float as Elixir does; otherwise returns NaN. */
export const parseFraction = (word: string): number =>
  /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(word) ? Number(word) : Number.NaN;

/** Throws UsageError if the argument is missing. */
export function requireArgument(word: string | undefined, name: string): string {
  if (word === undefined) throw new UsageError(`not enough arguments: ${name} is missing`);
  return word;
}

/** Throws DataError, because rabbitmqctl exits with 65. */
export function throwBadArgument(problem: string, meant?: string): never {
  throw new DataError(`Bad argument: ${problem}`, meant === undefined ? {} : { hint: `Did you mean ${meant}?` });
}
