import type { AdviceOptions } from '../text/advice.ts';
import type { Given, JsonOf, JsonType, RunFlag, RunFlags } from './flag-kinds.ts';

/** An option of a run. Its key in the table of an operation is the field that a plan stores, so never rename that key. */
export interface RunOption<Value = unknown, Flags extends RunFlags = RunFlags> {
  /** By their names. Options that read the same flag each list it. */
  readonly flags: Flags;
  /** Returns what the plan stores, or undefined. `names` are the nodes, queue or directory on the command line. */
  store?(given: Given<Flags> & { readonly vhost?: string | undefined }, names: readonly string[]): Value | undefined;
  /** Its type in the output of `plan`. */
  readonly json?: JsonType;
  /** Returns the flags with which advice repeats a stored value. Without it, advice omits the option. */
  advise?(value: Value): AdviceOptions;
}

/** The options of an operation, in the order of its help. */
export type OptionTable = Readonly<Record<string, RunOption>>;

/** An option that stores the value of one flag, after `convert`. A switch that is off stores nothing. */
export function option<Name extends string, Value>(
  name: Name,
  flag: RunFlag<Value>,
  convert = (value: Value): Value | undefined => value,
): RunOption<Value, Record<Name, RunFlag<Value>>> {
  return {
    flags: { [name]: flag } as Record<Name, RunFlag<Value>>,
    store: (given) => (given[name] === undefined || given[name] === false ? undefined : convert(given[name] as Value)),
    json: flag.json,
    advise: (value) => ({ [name]: typeof value === 'boolean' ? value : String(value) || undefined }),
  };
}

/** An option whose value comes from several flags or from the arguments, or has another type than its flag. */
export const combined = <Flags extends RunFlags, Value>(
  declaration: RunOption<Value, Flags> & { readonly json: JsonOf<NoInfer<Value>> },
): RunOption<Value, Flags> => declaration;

/** A value that the operation stores itself, when it has looked at the cluster or checked its input. */
export const setByOperation = <Value>(json: JsonOf<Value>): RunOption<Value, Record<never, RunFlag>> => ({
  flags: {},
  json,
});

/** Sets `helpGroup` or `belongsTo` on every flag of the table. A flag that declares its own value keeps it. */
export function eachWith<Table extends OptionTable>(
  properties: Pick<RunFlag, 'helpGroup' | 'belongsTo'>,
  table: Table,
): Table {
  const changed = ({ flags }: RunOption) =>
    Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...properties, ...flag }]));
  return Object.fromEntries(Object.entries(table).map(([key, one]) => [key, { ...one, flags: changed(one) }])) as never;
}

/** The fields that a plan stores for a table. Each is optional, because a stored plan may be older than the option. */
export type Stored<Table> = {
  readonly [Field in keyof Table]?: Table[Field] extends RunOption<infer Value, infer _> ? Value : never;
};

/** All flags of a table. */
export type FlagsOf<Table extends OptionTable> = AllOf<Table[keyof Table]['flags']>;

/** The parsed flags of a table. */
export type GivenFor<Table extends OptionTable> = Given<FlagsOf<Table>>;

/** Turns `A | B` into `A & B`. */
export type AllOf<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void
  ? All
  : never;

/** Drops undefined fields. */
export function definedFields<T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;
}
