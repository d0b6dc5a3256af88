import type { CommandClass } from '../../src/cli/declaration/command.ts';
import { sections } from '../../src/cli/declaration/topics.ts';
import type { Argument, Flag } from '../../src/cli/flags/input.ts';
import { RabbitHelp } from '../../src/cli/help/help.ts';
import { createCommandTable } from '../../src/cli/parsing/command-table.ts';
import { sourceConfig } from '../helpers/sources.ts';

export const table = createCommandTable(await sourceConfig());

export const help = new RabbitHelp(table.config);

export const commands = await Promise.all(
  table.names.map(async (name) => {
    const definition = await table.load(name);
    return {
      name,
      definition,
      args: Object.entries(definition.args),
      flags: Object.entries(definition.flags),
    };
  }),
);

export function definitionOf(name: string): CommandClass {
  const found = commands.find((command) => command.name === name);
  if (found === undefined) throw new Error(`there is no command ${name}`);
  return found.definition;
}

/** Sections with their commands. */
export function tree(): string {
  return Object.entries(sections)
    .map(([section, title]) => {
      const names = commands.filter(({ definition }) => definition.section === section).map(({ name }) => name);
      return [title, ...names.map((name) => `   ${name}`), ''].join('\n');
    })
    .join('\n');
}

/** Each command's own arguments, flags and other declarations. */
export function inputs(): string {
  return commands
    .map(({ name, definition, args, flags }) => {
      const {
        tool = 'ours',
        target: about = 'cluster',
        allNodes = false,
        formatter = 'string',
        timeout = 'none',
      } = definition;
      return [
        `${name}: ${tool}, about ${about}, all nodes ${allNodes}, formatter ${formatter}, timeout ${timeout}`,
        ...args.map(argumentLine),
        ...flags.map(flagLine),
        '',
      ].join('\n');
    })
    .join('\n');
}

/** What `help COMMAND` prints, and `help options`. */
export function helpTexts(): string {
  const texts = commands.map(
    ({ name, definition }) => `$ rabbitctl help ${name}\n${help.commandHelp(name, definition, true)}`,
  );
  return [`$ rabbitctl help options\n${help.globalOptionsHelp()}`, ...texts].join('\n');
}

function argumentLine([name, spec]: readonly [string, Argument]): string {
  const words = [spec.required ? 'required' : 'optional', spec.multiple && 'multiple', spec.secret && 'secret'];
  return `   ${name} ${words.filter(Boolean).join(' ')}`;
}

function flagLine([name, spec]: readonly [string, Flag]): string {
  const words = [
    spec.char && `-${spec.char}`,
    spec.type === 'option' ? 'value' : spec.type,
    spec.type === 'boolean' && spec.allowNo && `--no-${name}`,
    spec.rabbitctlOnly && 'ours',
    spec.choices?.join('|'),
    spec.default !== undefined && `default ${JSON.stringify(spec.default)}`,
  ];
  return `   --${name} ${words.filter(Boolean).join(' ')}`;
}
