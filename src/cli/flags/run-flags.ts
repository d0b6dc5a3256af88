import type { Interfaces } from '@oclif/core';
import { UsageError } from '../../errors.ts';
import type { FlagsOf, OptionTable } from '../../run-options/declare.ts';
import type { RunFlag } from '../../run-options/flag-kinds.ts';
import { commandOption } from './command-option.ts';
import {
  type Flag,
  flag,
  type OptionFlag,
  oneOf,
  option,
  parsedOption,
  parseInteger,
  parsePositiveInteger,
  parseWholeDuration,
  repeatedOption,
  someOf,
  versionOption,
} from './input.ts';
import { count, jsonOption } from './topology.ts';

/** Builds the flags of a table of `src/run-options/`. */
export function optionFlags<Table extends OptionTable>(table: Table): Built<FlagsOf<Table>> {
  const declared = Object.values(table).flatMap(({ flags }) => Object.entries(flags));
  return Object.fromEntries(declared.map(([name, one]) => [name, build(one)])) as never;
}

type Built<Flags> = {
  readonly [Name in keyof Flags]: Flags[Name] extends RunFlag<infer Value>
    ? [Value] extends [boolean]
      ? Interfaces.BooleanFlag<boolean>
      : OptionFlag<Value | undefined>
    : never;
};

function build(declared: RunFlag) {
  const { kind, help, json, least, most, parse, repeated, ...properties } = declared;
  return { ...byKind[kind](declared), ...properties, rabbitctlOnly: true };
}

const byKind: Readonly<Record<RunFlag['kind'], (declared: RunFlag) => Flag>> = {
  switch: ({ help }) => flag(help),
  text: ({ help }) => option(help),
  version: ({ help }) => versionOption(help),
  names: ({ help, choices }) => (choices ? someOf(help, choices) : parsedOption(help, parseNames)),
  program: ({ help }) => commandOption(help),
  json: ({ help }) => jsonOption(help),
  count: ({ help, most }) => (most ? count(help, most) : parsedOption(help, atLeast(1, parseInteger))),
  limit: ({ help }) => parsedOption(help, parsePositiveInteger),
  seconds: ({ help, least = 0 }) => parsedOption(help, atLeast(least, parseWholeDuration)),
  choice: ({ help, choices = [] }) => oneOf(help, choices, undefined),
  own: ({ help, parse = String, repeated }) => (repeated ? repeatedOption(help, parse) : parsedOption(help, parse)),
};

const parseNames = (word: string): readonly string[] =>
  word
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

const atLeast = (minimum: number, parse: typeof parseInteger) => (word: string, name: string) => {
  const value = parse(word, name);
  if (value < minimum) throw new UsageError(`--${name} must be at least ${minimum}, not ${word}`);
  return value;
};
