import { readFileSync } from 'node:fs';
import { type Command, type Interfaces, settings } from '@oclif/core';
import { type ImportCommand, ImportingPlugin, type Program } from '../src/cli/oclif-config.ts';

/** Lets oclif find the commands in src/commands and generate their manifest, as `oclif manifest` does. */
export async function describeProgram(root: string, importCommand: ImportCommand): Promise<Program> {
  const { name, version, oclif } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8')) as Interfaces.PJSON;
  // `importCommand` already handles TypeScript.
  settings.enableAutoTranspile = false;
  const withSources = { name, version, oclif: { ...oclif, commands: './src/commands' } };
  const plugin = new ImportingPlugin(root, withSources, importCommand);
  await plugin.load();
  const commands: Interfaces.Manifest['commands'] = {};
  // Sorted by code point, so that the locale of the build machine changes nothing.
  for (const command of plugin.commands.toSorted((one, other) => (one.id < other.id ? -1 : 1))) {
    commands[command.id] = shortened(command, await command.load());
  }
  return { pjson: { name, version, oclif }, manifest: { version, commands }, importCommand };
}

/** Every run parses the manifest, so it keeps only the fields needed before a class is loaded, and no global flags. */
function shortened(entry: Command.Cached, command: Command.Class): Command.Cached {
  const { id, summary, section, tool, hidden, aliases, hiddenAliases } = entry;
  const ownFlags = Object.values(entry.flags).filter(({ name }) => Object.hasOwn(command.flags, name));
  const flags = Object.fromEntries(ownFlags.map(({ name, type, char }) => [name, { name, type, char }]));
  const marks = {
    ...(entry.risky === true && { risky: true }),
    ...(entry.inEveryTool === true && { inEveryTool: true }),
  };
  return { id, summary, section, tool, ...marks, hidden, aliases, hiddenAliases, args: {}, flags } as Command.Cached;
}
