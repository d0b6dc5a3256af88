import type { Config } from '@oclif/core';
import { commandToType } from '../../text/advice.ts';
import type { CommandClass } from '../declaration/command.ts';
import { type Tool, tools } from '../process/program.ts';
import { type CommandLine, splitCommandLine, valueOptionsOf } from './bridge.ts';

/** Command metadata available without loading the command's file. */
export interface CommandSummary {
  readonly name: string;
  readonly summary: string;
  readonly section: string;
  /** The node tool that the command is declared for. */
  readonly tool?: Tool;
  readonly risky: boolean;
  readonly inEveryTool: boolean;
  /** The letters of its switches, with their dashes. */
  readonly shortSwitches: readonly string[];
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
      const { summary, section, tool, risky = false, inEveryTool = false } = found as unknown as CommandSummary;
      const shortSwitches = Object.values(found.flags).flatMap(({ type, char }) =>
        type === 'boolean' && char !== undefined ? [`-${char}`] : [],
      );
      const valueOptions = [...valueOptionsOf(found.flags)];
      return { name, summary, section, ...(tool && { tool }), risky, inEveryTool, shortSwitches, valueOptions };
    },
    load: async (name) => (await config.findCommand(idOf(name), { must: true }).load()) as unknown as CommandClass,
  };
}

/**
 * Returns one node tool's commands under its names (`list` for `plugins list`). Other commands stay loadable by full
 * name, for internal calls.
 */
export function commandsOfTool(tool: Tool, table: CommandTable): CommandTable {
  const fullNames = new Map<string, string>();
  for (const name of table.names) {
    if (hasCommand(tool, table.describe(name))) fullNames.set(name.split(' ').at(-1) ?? name, name);
  }
  return {
    config: table.config,
    tool,
    elsewhere: (name) => {
      const known = table.names.find((one) => one === name || one.endsWith(` ${name}`));
      const owner = known === undefined ? undefined : table.describe(known)?.tool;
      return owner === undefined ? known && commandToType(known) : `${owner} ${name}`;
    },
    names: [...fullNames.keys()],
    describe: (name) => {
      const summary = table.describe(fullNames.get(name) ?? '');
      return summary && { ...summary, name };
    },
    load: (name) => table.load(fullNames.get(name) ?? name),
  };
}

/** Returns the node tool that a word names: `rabbitmq-queues`, or `queues` for short. Undefined if rabbitctl runs under a tool's name. */
export const toolNamed = (word: string | undefined, table: CommandTable): Tool | undefined =>
  table.tool === undefined ? tools.find((tool) => tool === word || tool === `rabbitmq-${word}`) : undefined;

/** Like `splitCommandLine`, but also finds a command after its node tool: `queues grow`, `rabbitmq-plugins list`. */
export function findCommand(words: readonly string[], table: CommandTable): CommandLine {
  const first = splitCommandLine(words, table);
  const tool = toolNamed(first.name, table);
  if (tool === undefined) return first;
  const second = splitCommandLine(first.argv, table);
  if (second.name === 'help') return { ...second, argv: [tool, ...second.argv] };
  const name = table.names.findLast(
    (known) => known.split(' ').at(-1) === second.name && hasCommand(tool, table.describe(known)),
  );
  return name === undefined ? first : { ...second, name };
}

/** Returns the node tools that have a command. Source: `scopes` in rabbitmq_cli. */
export function toolsWithCommand({ name, tool }: CommandSummary): readonly Tool[] {
  return tools.filter((candidate) => candidate === tool || sharedCommands[candidate]?.includes(name));
}

const hasCommand = (tool: Tool, summary: CommandSummary | undefined): boolean =>
  summary !== undefined && (summary.inEveryTool || toolsWithCommand(summary).includes(tool));

const words = (all: string): readonly string[] => all.trim().split(/\s+/);

/** Each tool's commands in addition to those declared for it. */
const sharedCommands: Readonly<Partial<Record<Tool, readonly string[]>>> = {
  rabbitmqctl: words(`
  activate_free_disk_space_monitoring activate_stream_consumer check_if_any_deprecated_features_are_used
  deactivate_free_disk_space_monitoring has_reached_target_cluster_size list_trust_store_certificates`),
  'rabbitmq-diagnostics': words(`
  autocomplete check_if_new_quorum_queue_replicas_have_finished_initial_sync cluster_status coordinator_status
  environment federation_status list_amqp10_connections list_bindings list_channel_interceptors list_channels
  list_ciphers list_connections list_consumers list_deprecated_features list_exchanges list_feature_flags
  list_global_parameters list_hashes list_mqtt_connections list_node_auth_attempt_stats list_operator_policies
  list_parameters list_permissions list_policies list_queues list_stomp_connections list_stream_connections
  list_stream_consumer_groups list_stream_consumers list_stream_group_consumers list_stream_publishers
  list_topic_permissions list_unresponsive_queues list_user_limits list_user_permissions list_user_topic_permissions
  list_users list_vhost_limits list_vhosts list_web_mqtt_connections node_health_check ping quorum_status
  reclaim_quorum_memory report schema_info shovel_status sole_connection_status status stream_status version wait`),
  'rabbitmq-queues': words(`
  autocomplete check_if_cluster_has_classic_queue_mirroring_policy check_if_node_is_mirror_sync_critical
  check_if_node_is_quorum_critical list_operator_policies_with_classic_queue_mirroring
  list_policies_with_classic_queue_mirroring stream_status`),
  'rabbitmq-streams': words(`
  list_stream_connections list_stream_consumer_groups list_stream_consumers list_stream_group_consumers
  list_stream_publishers`),
  'rabbitmq-plugins': words('autocomplete version'),
  'rabbitmq-upgrade': words('has_reached_target_cluster_size'),
};
