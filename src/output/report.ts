import type { Term } from '../format/erlang/term.ts';
import type { Result } from '../format/result.ts';
import type { Infer } from './shapes/shape.ts';

/** Data that the compiler has checked against `Source`, which is a shape or an answer. */
export interface Report<Source = unknown> {
  readonly checkedAgainst: Source;
}

/**
 * Gives data the type of a report. The type that the caller expects names the shape. A field
 * that the shape lacks, at any depth, is a compile error that names it: add it to the shape, or leave it out here.
 */
export const asReport = <Source, Value>(value: Value & NoInfer<Fitting<Value, Source>>) =>
  value as unknown as Report<Source>;

export const reportResult = <Source>(report: Report<Source>): Result => ({
  kind: 'value',
  value: report as unknown as Term,
});

/** For a stored format that is also printed: `None<Undeclared<Stored, typeof answer>>` makes the same check. */
export type None<Paths extends never> = Paths;
export type Undeclared<Value, Source> = Misfits<Value, TypeOf<Source>>;

type Fitting<Value, Source, Paths = Undeclared<Value, Source>> = [Paths] extends [never]
  ? unknown
  : { readonly notInShape: Paths };

type TypeOf<Source> = Source extends { readonly shape: infer Shape } ? Infer<Shape> : Infer<Source>;

/** The paths of the fields that `Type` has no place for. As in a shape, `wayBack` stands for `way_back`, and `apply-to` for `apply_to`. */
type Misfits<Value, Type, Path extends string = ''> = unknown extends Type
  ? never
  : Value extends null | undefined
    ? never
    : Value extends string | number | boolean
      ? Value extends Type
        ? never
        : Path
      : Value extends Iterable<infer Item>
        ? Type extends readonly (infer Wanted)[]
          ? Misfits<Item, Wanted, `${Path}[]`>
          : Path
        : { [Key in keyof Value & string]: FieldMisfits<Value[Key], Type, Key, `${Path}.${Key}`> }[keyof Value &
            string];

type FieldMisfits<
  Value,
  Type,
  Key,
  Path extends string,
  Name = Key extends keyof Type ? Key : SnakeCase<Key>,
> = Value extends undefined
  ? never
  : Name extends keyof Type
    ? Misfits<Value, Exclude<Type[Name], null | undefined>, Path>
    : Path;

type SnakeCase<Key> = Key extends `${infer First}${infer Rest}`
  ? `${First extends '-' ? '_' : First extends Lowercase<First> ? First : `_${Lowercase<First>}`}${SnakeCase<Rest>}`
  : Key;
