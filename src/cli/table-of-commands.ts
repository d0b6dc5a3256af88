import type { Config } from '@oclif/core';
import type { CommandClass } from './base-command.js';
import type { Tool } from './tools.js';
import { valueOptionsOf } from './value-options.js';

/** Command metadata available without loading the command's file. */
export interface CommandSummary {
  readonly name: string;
  readonly summary: string;
  readonly section: string;
  /** The node tool that the command is declared for. */
  readonly tool?: Tool;
  /** Names of its options that take a value, long and short, with their dashes. */
  readonly valueOptions: readonly string[];
}

/** The commands of oclif's manifest, by the names that users type. */
export interface CommandTable {
  readonly config: Config;
  /** Set if the table holds only this node tool's commands. */
  readonly tool?: Tool;
  /** Returns how to invoke another tool's command: `rabbitmq-diagnostics check_running`, or `rabbitctl health`. */
  readonly elsewhere?: (name: string) => string | undefined;
  /** Names such as `list_queues`, with a topic if tools share the name: `plugins list`. */
  readonly names: readonly string[];
  describe(name: string): CommandSummary | undefined;
  load(name: string): Promise<CommandClass>;
}

/** All commands of the Config. oclif's id of `plugins list` is `plugins:list`. */
export function createCommandTable(config: Config): CommandTable {
  const idOf = (name: string) => name.replace(' ', ':');
  return {
    config,
    names: config.commandIDs.map((id) => id.replace(':', ' ')).sort(),
    describe(name) {
      const found = config.findCommand(idOf(name));
      if (found === undefined) return undefined;
      const { summary, section, tool } = found as unknown as CommandSummary;
      return { name, summary, section, ...(tool && { tool }), valueOptions: [...valueOptionsOf(found.flags)] };
    },
    load: async (name) => (await config.findCommand(idOf(name), { must: true }).load()) as unknown as CommandClass,
  };
}
