import { Atom, type Properties, type Term, Tuple } from '../format/erlang/term.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { ClusterStatus, Listener } from './cluster-status.ts';
import { listenerInterface, listenerPurpose } from './listeners.ts';

/** Formats the status like the node's version (rabbitmq_cli `cluster_status_command.ex`), without a trailing newline. */
export function clusterStatusText(status: ClusterStatus): string {
  const version = status.rabbitmqVersion;
  const cores = status.nodes.reduce((sum, node) => sum + (node.cpuCores ?? 0), 0);
  const tags = Object.entries(status.clusterTags).map(([key, tag]) => `${key}: ${String(tag)}`);
  const withCores = hasFeature(version, 'cluster_status_cpu_cores');
  const sections: readonly (readonly [string, readonly string[]] | undefined)[] = [
    [
      'Basics',
      [
        `Cluster name: ${status.clusterName}`,
        ...(withCores ? [`Total CPU cores available cluster-wide: ${cores}`] : []),
      ],
    ],
    hasFeature(version, 'cluster_status_tags') ? ['Cluster Tags', orNone(tags)] : undefined,
    ['Disk Nodes', status.discNodes.toSorted()],
    status.ramNodes.length > 0 ? ['RAM Nodes', status.ramNodes.toSorted()] : undefined,
    ['Running Nodes', status.runningNodes.toSorted()],
    [
      'Versions',
      status.nodes.map(
        (node) =>
          `${node.name}: ${node.productName} ${node.rabbitmqVersion ?? unknown} on Erlang ${node.erlangRelease ?? unknown}`,
      ),
    ],
    withCores
      ? [
          'CPU Cores',
          status.nodes.map((node) => `Node: ${node.name}, available CPU cores: ${node.cpuCores ?? unknown}`),
        ]
      : undefined,
    [
      'Maintenance status',
      status.nodes.map((node) => `Node: ${node.name}, status: ${maintenanceLabel(node.underMaintenance)}`),
    ],
    ['Alarms', orNone(status.alarms.map(alarmLine))],
    [
      'Network Partitions',
      orNone(status.partitions.map(([node, peers]) => `Node ${node} cannot communicate with ${peers.join(', ')}`)),
    ],
    ['Listeners', orNone(status.nodes.flatMap((node) => node.listeners.map(listenerLine(version))))],
    ['Feature flags', orNone(featureFlagLines(status))],
  ];
  return sections
    .flatMap((section) => (section === undefined ? [] : [`${section[0]}\n\n${section[1].join('\n')}`]))
    .join('\n\n');
}

const maintenanceLabel = (marked: boolean): string => (marked ? 'marked for maintenance' : 'not under maintenance');

/** One alarm, as `alarms`, `status` and the health checks word it. */
export const alarmLine = ({ node, resource }: ClusterStatus['alarms'][number]): string =>
  `${alarmNames[resource]} alarm on node ${node}`;

const alarmNames = { memory: 'Memory', disk: 'Free disk space', file_descriptors: 'File descriptor limit' } as const;

/** Appears only if the node tool cannot fill the gaps. */
const unknown = '(unknown)';

const orNone = (lines: readonly string[]): readonly string[] => (lines.length === 0 ? ['(none)'] : lines);

const listenerLine =
  (version: string) =>
  ({ node, address, port, protocol }: Listener): string =>
    `Node: ${node}, interface: ${listenerInterface(address)}, port: ${port}, protocol: ${protocol}, purpose: ${listenerPurpose(protocol, version)}`;

const featureFlagLines = (status: ClusterStatus): readonly string[] =>
  status.featureFlags.map(({ name, state }) => `Flag: ${String(name)}, state: ${String(state)}`).toSorted();

/** The object of `--formatter json`, with the keys of the node's version. */
export function clusterStatusJson(status: ClusterStatus): Properties {
  const version = status.rabbitmqVersion;
  const byNode = (entry: (node: ClusterStatus['nodes'][number]) => Term): Properties =>
    Object.fromEntries(status.nodes.map((node) => [node.name, entry(node)]));
  return {
    alarms: status.alarms.map(({ node, resource }) => ({ node, resource, type: 'resource_limit' })),
    cluster_name: status.clusterName,
    ...(hasFeature(version, 'cluster_status_tags') && { cluster_tags: emptyAsList(status.clusterTags as Properties) }),
    ...(hasFeature(version, 'cluster_status_cpu_cores') && { cpu_cores: byNode((node) => node.cpuCores ?? null) }),
    disk_nodes: status.discNodes.toSorted(),
    feature_flags: status.featureFlags as readonly unknown[] as readonly Properties[],
    listeners: byNode((node) => node.listeners.map(listenerJson(version))),
    maintenance_status: byNode((node) => maintenanceLabel(node.underMaintenance)),
    partitions: Object.fromEntries(status.partitions),
    ...(hasFeature(version, 'ram_nodes') ? { ram_nodes: status.ramNodes.toSorted() } : {}),
    running_nodes: status.runningNodes.toSorted(),
    versions: byNode((node) => ({
      erlang_version: node.erlangRelease ?? null,
      rabbitmq_name: node.productName,
      rabbitmq_version: node.rabbitmqVersion ?? null,
    })),
  };
}

/** The classic status term, as far as HTTP knows it: without the listener records. */
export function clusterStatusTerm(status: ClusterStatus): Term {
  const atoms = (names: readonly string[]): Term => names.map((name) => new Atom(name));
  const entry = (key: string, term: Term): Tuple => new Tuple(new Atom(key), term);
  const ram = status.ramNodes.length === 0 ? [] : [entry('ram', atoms(status.ramNodes))];
  return [
    entry('nodes', [entry('disc', atoms(status.discNodes)), ...ram]),
    entry('running_nodes', atoms(status.runningNodes)),
    entry('cluster_name', status.clusterName),
    entry(
      'partitions',
      status.partitions.map(([node, peers]) => entry(node, atoms(peers))),
    ),
    entry(
      'alarms',
      status.runningNodes.map((name) => entry(name, alarmsOf(status, name))),
    ),
  ];
}

const alarmsOf = (status: ClusterStatus, name: string): Term =>
  status.alarms
    .filter(({ node }) => node === name)
    .map(({ node, resource }) => new Tuple(new Atom('resource_limit'), new Atom(resource), new Atom(node)));

/** rabbitmqctl prints an empty map as an empty list: Elixir keyword lists do not distinguish them. */
const emptyAsList = (tags: Properties): Term => (Object.keys(tags).length === 0 ? [] : tags);

const listenerJson =
  (version: string) =>
  ({ node, protocol, address, port }: Listener): Properties => ({
    interface: listenerInterface(address),
    node,
    port,
    protocol,
    purpose: listenerPurpose(protocol, version),
  });
