import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { programPath } from '../process/program.ts';

/** The commands of the first screen, with summaries that fit one line of 80 columns. */
export const firstCommands: readonly (readonly [string, string])[] = [
  ['connect, use-cluster', 'Save a cluster, or switch to another'],
  ['health, watch', 'Check the cluster, or show it live'],
  ['doctor', 'Finds out why a node cannot be reached'],
  ['cluster_status', 'Shows members, versions and alarms'],
  ['list_queues, list_connections', 'List the queues, and the clients'],
  ['add_user, set_permissions', 'Create a user, and give it access'],
  ['set_policy', 'Sets a policy for queues or exchanges'],
  ['stop_app, start_app, reset', 'Stop, start or erase one node'],
  ['join_cluster, forget_cluster_node', 'Change the members, step by step'],
  ['add-node, remove-node', 'Change the members, with a plan'],
  ['backup', 'Saves definitions and configuration'],
  ['rolling-restart, rolling-upgrade', 'Restart or upgrade one node at a time'],
];

/** What the first word after an operation's name does. */
export const actions: readonly (readonly [string, string])[] = [
  ['plan', 'runs the checks and shows the steps, without taking them'],
  ['run', 'does the work; this is the default'],
  ['status', 'shows how far a run has come'],
  ['resume', 'continues a run that has paused or was interrupted'],
  ['abort', 'ends such a run after a question; finished steps may remain'],
  ['history', 'lists earlier runs, or the steps of one'],
];

/** The word after `help` that shows each section. Related sections share a word. */
export const sectionWords: Readonly<Record<Section, string>> = {
  node_management: 'nodes',
  cluster_management: 'cluster',
  replication: 'replication',
  user_management: 'users',
  access_control: 'access',
  observability_and_health_checks: 'monitoring',
  parameters: 'parameters',
  policies: 'policies',
  virtual_hosts: 'vhosts',
  queues: 'queues',
  queues_and_messages: 'queues',
  operations: 'operations',
  whole_cluster: 'operations',
  configuration: 'configuration',
  definitions: 'definitions',
  feature_flags: 'feature-flags',
  upgrade: 'upgrade',
  plugin_management: 'plugins',
  plugin: 'plugins',
  help: 'other',
  other: 'other',
  deprecated: 'other',
};

export const sectionNames: readonly string[] = [...new Set(Object.values(sectionWords))];

/** The words that `help` accepts besides commands, with their descriptions. */
export const helpTopics: ReadonlyMap<string, string> = new Map([
  ['options', 'global options'],
  ['exit-codes', 'exit codes'],
  ...sectionNames.map((name) => [name, 'a section of commands'] as const),
]);

/** Words that lead to `help connect`. Other tools have commands of these names. */
export const connectWords: readonly string[] = ['login', 'config', 'configure', 'config_file'];

export const connectExamples: readonly string[] = [
  '--url http://mq1:15672 --username ops list_queues',
  '-n rabbit@mq1 --username ops --password-file FILE list_users',
];

export const sampleConfig = `default = "prod"

[clusters.prod]
nodes = ["rabbit@mq1"]
api.url = "http://{host}:15672"
api.username = "ops"
api.password_file = "prod-password"
ssh.user = "deploy"`;

/** What `help upgrade` lists before the node tool's commands. */
export const upgradeCommands: readonly string[] = ['rolling-upgrade', 'check-upgrade', 'migrate-queues plan'];

/** For `help exit-codes`, the manual page and docs/reference/exit-codes.md. */
export const exitCodes: readonly (readonly [string, string])[] = [
  ['0', 'success'],
  ['64', 'the command line is invalid'],
  ['65', 'a value is invalid, or the named object does not exist'],
  ['66', 'a local file or directory is missing or unreadable'],
  ['67', 'no such user'],
  ['69', 'a node is unavailable, the broker refused the request, or a check failed'],
  ['70', 'the object already exists (as in rabbitmqctl), or a bug in rabbitctl'],
  ['71', 'this machine has run out of memory, file descriptors, processes or ports'],
  ['73', 'a local file or directory cannot be created'],
  ['74', 'a local file cannot be written: the disk is full or failing'],
  ['75', 'timed out, locked by another run, or a run is paused'],
  ['76', 'a run was aborted'],
  ['77', 'login refused, or insufficient permissions'],
  ['78', 'a problem with the settings or keys of rabbitctl, or with a file that they name'],
  ['130', 'Ctrl-C'],
];

export const exitCodeExceptions: readonly (readonly [string, string])[] = [
  ['health', '1 for a warning, 2 for a critical finding, 3 for unknown (with --nagios)'],
  ['check-config', '65 if the broker would not boot, 69 if the trial boot cannot tell'],
  ['diff-definitions', '1 if there are differences'],
  ['operations', '2 if there was nothing to do (with --detailed-exit-codes)'],
  ['delete_queue', '64 for a missing queue, as in rabbitmqctl'],
  ['import_definitions', '65 for a missing file; also install-links and settings --import'],
  ['export_definitions', '65 for a missing directory'],
];

/** Help sections and their titles, in the order of rabbitmqctl's help. */
export const sections = {
  help: 'Help',
  node_management: 'Nodes',
  cluster_management: 'Cluster',
  replication: 'Replication',
  user_management: 'Users',
  access_control: 'Access control',
  observability_and_health_checks: 'Monitoring, observability and health checks',
  parameters: 'Parameters',
  policies: 'Policies',
  virtual_hosts: 'Virtual hosts',
  queues: 'Queues',
  operations: 'Operations',
  configuration: 'Configuration and environment',
  definitions: 'Definitions',
  queues_and_messages: 'Queues, exchanges, bindings and messages (rabbitctl only)',
  feature_flags: 'Feature flags',
  upgrade: 'Upgrade',
  plugin_management: 'Plugins',
  plugin: 'Plugin commands',
  other: 'Other',
  deprecated: 'Deprecated',
  whole_cluster: 'Cluster operations (rabbitctl only)',
} as const;

export type Section = keyof typeof sections;

/** Returns a command's guide: RabbitMQ's, or a rabbitctl page shipped in the packages (`files` in package.json). */
export function guideOf({ guide, section }: { readonly guide?: string; readonly section: Section }): string {
  return guide ?? `https://www.rabbitmq.com/docs/${guides[section]}`;
}

const guides: Readonly<Record<Section, string>> = {
  help: 'cli',
  node_management: 'cli',
  cluster_management: 'clustering',
  replication: 'quorum-queues',
  user_management: 'access-control',
  access_control: 'access-control',
  observability_and_health_checks: 'monitoring',
  parameters: 'parameters',
  policies: 'policies',
  virtual_hosts: 'vhosts',
  queues: 'queues',
  operations: 'cli',
  configuration: 'configure',
  definitions: 'definitions',
  queues_and_messages: 'queues',
  feature_flags: 'feature-flags',
  upgrade: 'upgrade',
  plugin_management: 'plugins',
  plugin: 'plugins',
  other: 'passwords',
  deprecated: 'cli',
  whole_cluster: 'clustering',
};

/** Returns where to open a guide: a URL unchanged, the path of an installed rabbitctl page, or else the page's name. */
export function locateGuide(guide: string, proc: NodeJS.Process = process): string {
  if (guide.startsWith('https:')) return guide;
  const installed = dirname(dirname(programPath(proc)));
  // The executable ships in the Debian package or alone; the script ships with its folder.
  const path = proc.versions.bun === undefined ? join(installed, guide) : join(installed, 'share/doc/rabbitctl', guide);
  return existsSync(path) ? path : `${guide} in rabbitctl's sources`;
}
