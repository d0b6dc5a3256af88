import type { CommandClass } from './base-command.js';
import { displayedCommandName, programName } from './called-as.js';
import { guideOf } from './guides.js';
import type { Flag } from './input.js';
import { commandRequirements } from './needs.js';
import { ownFlags } from './specs.js';
import { displayedFlagName, usageLine } from './usage.js';

export interface HelpPage {
  readonly summary: string;
  readonly usage: string;
  readonly arguments: readonly (readonly [string, string])[];
  readonly options: readonly (readonly [string, string])[];
  readonly needs: readonly string[];
  readonly examples: readonly string[];
  /** A URL or a file in docs/. */
  readonly guide: string;
}

/** Collects a command's help for the terminal, the manual page and docs/reference. */
export function helpPage(name: string, command: CommandClass): HelpPage {
  return {
    summary: command.summary,
    usage: usageLine(name, command),
    arguments: Object.entries(command.args).map(([key, spec]) => [key.toUpperCase(), spec.description ?? '']),
    options: Object.entries(ownFlags(command)).map(optionLine),
    needs: commandRequirements(name, command),
    examples: command.examples.map((line) =>
      line.replaceAll(/\brabbitctl /g, `${programName()} `).replace(` ${name}`, ` ${displayedCommandName(name)}`),
    ),
    guide: guideOf(name, command.section),
  };
}

/** Returns an option's syntax (`-p, --vhost VALUE`) and description. */
export function optionLine([name, spec]: readonly [string, Flag]): readonly [string, string] {
  const letter = spec.char === undefined ? '    ' : `-${spec.char}, `;
  const preset =
    (typeof spec.default !== 'string' && typeof spec.default !== 'number') || spec.description?.includes('default')
      ? ''
      : ` (default ${spec.default})`;
  return [
    `${letter}--${displayedFlagName(name, spec)}${spec.type === 'option' ? ' VALUE' : ''}`,
    `${spec.description}${preset}`,
  ];
}
