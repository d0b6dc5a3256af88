import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { programPath } from '../program.js';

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
export function guideOf(name: string, section: Section): string {
  return rabbitctlPages[name] ?? `https://www.rabbitmq.com/docs/${guides[section]}`;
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

const operations = 'docs/cluster-operations.md';
const backups = 'docs/backup.md';
const generated = 'docs/generate.md';

const rabbitctlPages: Readonly<Record<string, string>> = {
  'rolling-upgrade': 'docs/rolling-upgrade.md',
  'rolling-restart': 'docs/rolling-upgrade.md',
  'restart-node': operations,
  'drain-node': operations,
  'start-node': operations,
  'stop-node': operations,
  'add-node': operations,
  'remove-node': operations,
  'create-cluster': operations,
  'replace-node': operations,
  'start-cluster': operations,
  'stop-cluster': operations,
  backup: backups,
  restore: backups,
  'diff-definitions': backups,
  'rebalance-leaders': backups,
  'migrate-queues run': 'docs/migrate-queues.md',
  'migrate-queues finish': 'docs/migrate-queues.md',
  'migrate-queues resume': 'docs/migrate-queues.md',
  'migrate-queues abort': 'docs/migrate-queues.md',
  'migrate-queues status': 'docs/migrate-queues.md',
  'migrate-queues history': 'docs/migrate-queues.md',
  watch: 'docs/watch.md',
  'generate client-uris': generated,
  'generate compose': generated,
  'generate kubernetes': generated,
  'generate haproxy': generated,
  'migrate-queues plan': 'docs/quorum-conversion.md',
  'generate nginx': generated,
  'generate prometheus': generated,
  'generate systemd-override': generated,
  health: 'docs/health.md',
  'check-config': 'docs/trial.md',
  declare_shovel: 'docs/shovels-and-federation.md',
  declare_upstream: 'docs/shovels-and-federation.md',
  'declare-sharded-queue': 'docs/sharded-queues.md',
  'delete-sharded-queue': 'docs/sharded-queues.md',
  doctor: 'docs/doctor.md',
  'on-node': 'docs/ssh.md',
  completion: 'docs/completion.md',
  'install-links': 'docs/completion.md',
  'output-schema': 'docs/json.md',
  settings: 'docs/configuration.md',
};

/** Returns where to open a guide: a URL unchanged, the path of an installed rabbitctl page, or else the page's name. */
export function locateGuide(guide: string, proc: NodeJS.Process = process): string {
  if (guide.startsWith('https:')) return guide;
  const installed = dirname(dirname(programPath(proc)));
  // The executable ships in the Debian package or alone; the script ships with its folder.
  const path = proc.versions.bun === undefined ? join(installed, guide) : join(installed, 'share/doc/rabbitctl', guide);
  return existsSync(path) ? path : `${guide} in rabbitctl's sources`;
}
