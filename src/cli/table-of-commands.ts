import type { Config } from '@oclif/core';
import type { CommandClass } from './base-command.js';
import type { Tool } from './tools.js';
import { valueOptionsOf } from './value-options.js';

/** What is known of a command before its file is loaded. */
export interface CommandSummary {
  readonly name: string;
  readonly summary: string;
  readonly section: string;
  /** The tool of RabbitMQ that it is declared for. */
  readonly tool?: Tool;
  /** Names of its options that take a value, long and short, with their dashes. */
  readonly valueOptions: readonly string[];
}

/** The commands of oclif's manifest, by the names that users type. */
export interface TableOfCommands {
  readonly config: Config;
  /** The one whose commands these are, where they are not all of ours. */
  readonly tool?: Tool;
  /** How a command is typed that another tool has: `rabbitmq-diagnostics check_running`, or `rabbitctl health`. */
  readonly elsewhere?: (name: string) => string | undefined;
  /** `list_queues`; with a blank where tools share a name: `plugins list`. */
  readonly names: readonly string[];
  describe(name: string): CommandSummary | undefined;
  load(name: string): Promise<CommandClass>;
}

/** All commands of the Config. oclif's id of `plugins list` is `plugins:list`. */
export function tableOf(config: Config): TableOfCommands {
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
