import type { CommandClass } from './base-command.js';
import type { Argument, Flag } from './input.js';
import { listFlags } from './list-options.js';
import { manyNodesFlags } from './many-nodes.js';

export type Arguments = Readonly<Record<string, Argument>>;
export type Flags = Readonly<Record<string, Flag>>;

export const takesSecret = (command: CommandClass): boolean => Object.values(command.args).some(({ secret }) => secret);

/** The options of the command itself, with those that BaseCommand handles for it: of many nodes, and of lists. */
export function ownFlags(command: CommandClass): Flags {
  return {
    ...command.flags,
    ...(command.lists === true && flagsOfList(command)),
    ...(command.allNodes === true && manyNodesFlags),
  };
}

/** --sort and --filter begin with a column, where it is known which there are. */
function flagsOfList(command: CommandClass): Flags {
  const choices = Object.values(command.args).find((spec) => spec.multiple === true)?.choices;
  const { sort, filter, ...others } = listFlags;
  return choices === undefined ? listFlags : { sort: { ...sort, choices }, filter: { ...filter, choices }, ...others };
}

/** A command's own option beats a global one of the same name or letter. */
export function allFlags(command: CommandClass): Flags {
  const own = ownFlags(command);
  const taken = new Set(Object.values(own).map((spec) => spec.char));
  const globals = Object.entries(command.baseFlags).map(([name, spec]) => {
    const { char, ...withoutChar } = spec;
    return [name, char !== undefined && taken.has(char) ? withoutChar : spec] as const;
  });
  return { ...Object.fromEntries(globals), ...own };
}
