import type { Flag } from '../flags/input.ts';
import { listFlags } from '../flags/list.ts';
import { valueName } from '../flags/value-names.ts';
import { displayedCommandName, programName } from '../process/program.ts';
import type { CommandClass, Flags } from './command.ts';
import { manyNodesFlags } from './many-nodes.ts';

export const takesSecret = (command: CommandClass): boolean => Object.values(command.args).some(({ secret }) => secret);

/** True if a command of a node tool was given --pattern, and so works without that tool. */
export const usesPattern = (command: CommandClass, flags: Readonly<Record<string, unknown>>): boolean =>
  command.takesPattern && flags.pattern !== undefined;

/** True if the command was given a -p that its node tool would ignore. */
export const narrowsVhost = (command: CommandClass, flags: Readonly<Record<string, unknown>>): boolean =>
  command.flags.vhost?.narrows === true && flags.vhost !== undefined;

export const takesRetry = (command: CommandClass): boolean => command.takesRetry ?? command.needs.via !== 'cluster';

/** Returns the command's own options, plus the multi-node and list options that BaseCommand handles. */
export function ownFlags(command: CommandClass): Flags {
  return {
    ...command.flags,
    ...(command.returnsRows === true && flagsOfList(command)),
    ...(command.allNodes === true && manyNodesFlags),
  };
}

/** Offers the column names, if known, as choices for --sort and --filter. */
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

/** `rabbitctl set_policy [--priority N] NAME PATTERN DEFINITION`; many options are `[OPTIONS]`. */
export function usageLine(name: string, command: CommandClass): string {
  const flags = Object.entries(ownFlags(command)).map(([key, spec]) =>
    spec.type === 'boolean' ? `[--${displayedFlagName(key, spec)}]` : `[--${key} ${valueName(key, spec)}]`,
  );
  const args = Object.entries(command.args).map(([key, spec]) => {
    const word = key.toUpperCase() + (spec.multiple === true ? '…' : '');
    return spec.required ? word : `[${word}]`;
  });
  return [
    'Usage:',
    programName(),
    displayedCommandName(name),
    ...(flags.length > 4 ? ['[OPTIONS]'] : flags),
    ...args,
  ].join(' ');
}

/** Shows a switch that is on by default in its negated form: `no-table-headers`. */
export const displayedFlagName = (name: string, spec: Flag | undefined): string =>
  spec?.type === 'boolean' && spec.default === true ? `no-${name}` : name;

/** True if no node tool has the command or answers it, so that its only JSON is that of --output. */
export const isOwnCommand = ({ tool, takesOutput }: CommandClass): boolean => tool === undefined && takesOutput;
