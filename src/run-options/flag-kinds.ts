import type { JsonCommandArgument } from '../api/json.ts';

/** A flag as plain data, so that no layer needs oclif to read it. `src/cli/flags/run-flags.ts` builds the real flag. */
export interface RunFlag<Value = unknown> {
  /** Exists only for `Given`. */
  readonly value?: Value;
  readonly kind: Kind;
  readonly help: string;
  readonly json: JsonType;
  readonly default?: Value;
  readonly least?: number;
  readonly most?: number;
  readonly choices?: readonly string[];
  /** Throws UsageError. */
  readonly parse?: (word: string, name: string) => unknown;
  readonly repeated?: true;
  readonly helpGroup?: (typeof optionGroups)[number];
  /** The name of its value in the help, where `valueName` would be wrong. */
  readonly helpValue?: string;
  /** It has an effect only together with one of these flags, and is refused without. */
  readonly belongsTo?: readonly string[];
}

type Kind =
  'switch' | 'text' | 'version' | 'names' | 'program' | 'json' | 'count' | 'limit' | 'seconds' | 'choice' | 'own';

export type RunFlags = Readonly<Record<string, RunFlag>>;

/** The parsed values of flags. */
export type Given<Flags> = {
  readonly [Name in keyof Flags]?: (Flags[Name] extends RunFlag<infer Value> ? Value : never) | undefined;
};

/** `src/output/shapes/run-options.ts` turns it into a shape. */
export type JsonType = 'boolean' | 'number' | 'integer' | 'text' | 'texts' | { readonly [field: string]: JsonType };

/** The JSON types that fit a stored value. `texts` prints a single word as a list. */
export type JsonOf<Value> = [Value] extends [boolean]
  ? 'boolean'
  : [Value] extends [number]
    ? 'number' | 'integer'
    : [Value] extends [string]
      ? 'text'
      : [Value] extends [string | readonly string[]]
        ? 'texts'
        : { readonly [Field in keyof Value]-?: JsonOf<NonNullable<Value[Field]>> };

/** The headings under which help lists options, in order. An option without a group is under the first. */
export const optionGroups = [
  'OPTIONS',
  'CHECKING FIRST',
  'MIRRORED QUEUES',
  'MORE OPTIONS',
  'FULL STOP',
  'BACKUPS AND HOOKS',
  'PACKAGES',
  'YOUR OWN COMMANDS',
  'OUTPUT, TIME LIMITS AND RESUMING',
  'OVERRIDES',
] as const;

/** Returns the function that declares a flag of one kind by its help text. */
const ofKind =
  <Value>(kind: Kind, json: JsonOf<Value> & JsonType) =>
  (help: string, more: Partial<RunFlag<Value>> = {}): RunFlag<Value> => ({ kind, help, json, ...more });

export const onOff = ofKind<boolean>('switch', 'boolean');
export const anyText = ofKind<string>('text', 'text');
export const version = ofKind<string>('version', 'text');
/** Comma-separated. With `choices`, it takes no other names. */
export const nameList = ofKind<readonly string[]>('names', 'texts');
/** A program with its arguments. */
export const program = ofKind<readonly string[]>('program', 'texts');
/** A number of nodes, hosts or shards, from 1 up to `most`. */
export const count = ofKind<number>('count', 'number');
/** A number of messages, from 1. */
export const limit = ofKind<number>('limit', 'integer');
/** A duration in whole seconds, from `least` or 0. */
export const seconds = ofKind<number>('seconds', 'number');

export const anyJson = (help: string): RunFlag<JsonCommandArgument> => ({ kind: 'json', help, json: 'text' });

export const choice = <const Value extends string>(
  help: string,
  choices: readonly Value[],
  more: Partial<RunFlag<NoInfer<Value>>> = {},
): RunFlag<Value> => ({ kind: 'choice', help, json: 'text', choices, ...more });

/** A flag with its own parser, which throws UsageError. */
export const parsed = <Value>(
  help: string,
  json: JsonOf<NoInfer<Value>> & JsonType,
  parse: (word: string, name: string) => Value,
): RunFlag<Value> => ({ kind: 'own', help, json, parse });

/** Lets a flag with its own parser be given several times. Completion offers `choices`. */
export const repeated = ({ kind, help, parse }: RunFlag<string>, choices: readonly string[]) =>
  ({ kind, help, parse, choices, json: 'texts', repeated: true }) as RunFlag<readonly string[]>;
