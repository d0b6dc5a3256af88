import { describe, expect, it } from 'vitest';
import { allFlags } from '../../src/cli/declaration/command-syntax.ts';
import { globalFlags } from '../../src/cli/flags/global.ts';
import { type Flag, flag, option } from '../../src/cli/flags/input.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { sampleCommand } from '../cli/sample-command.ts';
import { inventory, type Known, type KnownOption } from './inventory.ts';
import { commands } from './snapshot.ts';

const globals: Readonly<Record<string, Flag>> = globalFlags;

/** Arguments that rabbitctl names differently. The name appears only in usage lines. */
const renamed: Readonly<Record<string, string>> = {
  existing_cluster_member: 'member',
  existing_cluster_member_node: 'member',
  conf: 'configure',
  column: 'columns',
  'feature_flag|all': 'feature_flag',
  'mem_relative fraction': 'fraction',
  'absolute value': 'amount',
  'all|even': 'strategy',
  'all|quorum|classic (3.x)|stream (4.x)': 'type',
  'more pairs': 'more',
  'more plugins': 'plugins',
};
/** add_user: with --pre-hashed-password the second argument is the hash. */
const sameArgument = ['password_hash'];
/** The inventory lists the columns of these commands, but names no argument for them. */
const columnsUnnamed = ['list_vhosts'];

it('every command that can resume a run has --accept, which its pauses print', () => {
  const lacking = commands.filter(({ definition: { flags = {} } }) => 'take-over' in flags && !('accept' in flags));
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

describe.each(commands.filter(({ definition }) => definition.tool !== undefined))('$name', (ours) => {
  const known = inventory.find(
    ({ name, tools }) => name === ours.name.split(' ').at(-1) && tools.includes(ours.definition.tool ?? ''),
  );

  it('is a command of that tool, in the same section', () => {
    expect(known?.section).toBe(ours.definition.section);
  });

  it('takes the same arguments', () => {
    const wanted = known?.args
      .filter(({ name }) => !sameArgument.includes(name))
      .map(({ name, required, repeatable = false }) => ({ name: renamed[name] ?? name, required, repeatable }));
    if (columnsUnnamed.includes(ours.name)) wanted?.push({ name: 'columns', required: false, repeatable: true });
    // Such a command requires its argument itself, unless --pattern is given.
    const { takesPattern } = ours.definition;
    expect(
      ours.args.map(([name, spec]) => ({
        name,
        required: spec.required || takesPattern,
        repeatable: spec.multiple ?? false,
      })),
    ).toEqual(wanted);
  });

  it('takes the same options: names, letters, negations', () => {
    const taken = allFlags(ours.definition);
    const wanted = (known?.options ?? []).map((each) => [each.flag, shape(each)]);
    const found = (known?.options ?? []).map(({ flag }) => {
      const spec = taken[flag.slice(2)];
      return [flag, spec && shapeOf(spec)];
    });
    expect(found).toEqual(wanted);
  });

  it('has no option of its own that the tool lacks', () => {
    // Every tool takes --vhost as a global option.
    const knownFlags = ['vhost', ...(known?.options.map(({ flag }) => flag.slice(2)) ?? [])];
    const surplus = ours.flags.filter(([name, spec]) => spec.rabbitctlOnly !== true && !knownFlags.includes(name));
    expect(surplus.map(([name]) => name)).toEqual([]);
  });
});

/** Commands that rabbitctl does not declare, with the reason. */
const elsewhere: Readonly<Record<string, string>> = {
  help: 'main answers it, with the table of all commands',
};

it('every command of any version of the node tools is declared, or listed with a reason', () => {
  const here = (known: Known): boolean =>
    commands.some(
      ({ name, definition: { tool } }) =>
        name.split(' ').at(-1) === known.name && tool !== undefined && known.tools.includes(tool),
    );
  const missing = inventory.filter((known) => !here(known)).map(({ name }) => name);
  expect(missing).toEqual(Object.keys(elsewhere));
});

it('a command’s own option takes precedence over a global option with the same name or letter', async () => {
  const shadowed: string[] = [];
  for (const { name, id = name, options } of inventory) {
    const flags = Object.fromEntries(options.map((each) => [each.flag.slice(2), asDeclared(each)]));
    const definition = sampleCommand({ section: 'node_management', summary: 'test', flags });
    for (const { flag: long, short, type } of options) {
      for (const spelling of short === undefined ? [long] : [long, short]) {
        const input = await parseInput(definition, id, type === 'boolean' ? [spelling] : [spelling, 'its own']);
        const expected = type === 'boolean' ? true : 'its own';
        if (input.flags[long.slice(2)] !== expected) shadowed.push(`${id} ${spelling}`);
      }
    }
  }
  expect(shadowed).toEqual([]);
});

const asDeclared = ({ short, type }: KnownOption): Flag =>
  type === 'boolean' ? flag('its own', short?.slice(1) as never) : option('its own', short?.slice(1) as never);

it('no global option added by rabbitctl uses the letter of a tool option that takes a value', () => {
  const toolLetters = new Set(['n', 't', 'p', 'q', 's', 'l', '?']);
  const letters = Object.values(globals).flatMap(({ char }) =>
    char === undefined || toolLetters.has(char) ? [] : [char],
  );
  const used = new Set(
    inventory.flatMap(({ options }) =>
      options.filter(({ type }) => type !== 'boolean').map(({ short }) => short?.slice(1)),
    ),
  );
  expect(letters.filter((letter) => used.has(letter))).toEqual([]);
});

const shape = ({ short, type, negation }: KnownOption) => ({
  letter: short,
  boolean: type === 'boolean',
  negation: negation !== undefined,
});

const shapeOf = (spec: Flag) => ({
  letter: spec.char === undefined ? undefined : `-${spec.char}`,
  boolean: spec.type === 'boolean',
  negation: spec.type === 'boolean' && spec.allowNo,
});
