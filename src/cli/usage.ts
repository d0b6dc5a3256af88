import type { CommandClass } from './base-command.js';
import { displayedCommandName, programName } from './called-as.js';
import type { Flag } from './input.js';
import { ownFlags } from './specs.js';

/** `rabbitctl set_policy [--priority VALUE] NAME PATTERN DEFINITION`; many options are `[OPTIONS]`. */
export function usageLine(name: string, command: CommandClass): string {
  const flags = Object.entries(ownFlags(command)).map(([key, spec]) =>
    spec.type === 'boolean'
      ? `[--${displayedFlagName(key, spec)}]`
      : `[--${key} ${key === 'vhost' ? 'VHOST' : 'VALUE'}]`,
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
