/** Lists a whole-cluster command's requirements, one per line, in order of use. */
export function wholeClusterNeeds(name: string): readonly string[] {
  const [first = ''] = name.split(/[ :]/);
  const needs = first === 'generate' ? watching : needsOf[first];
  if (needs === undefined) throw new Error(`${name}: add its requirements to help/requirements.ts`);
  return needs;
}

/** Returns the lowest tag sufficient for the whole command. */
export const tagOfWholeCluster = (name: string): string =>
  wholeClusterNeeds(name).some((line) => line.includes('the tag administrator')) ? 'administrator' : 'monitoring';

const http = (tag: string, of: string): string => `HTTP to ${of}: rabbitmq_management, a user with the tag ${tag}`;

/** Stopping and starting services and writing files need root or passwordless sudo. */
const root = (of: string): string => `SSH to ${of}, as root or with passwordless sudo`;

const every = 'every node';
const unlessDead = 'neither for a dead node, with --allow-unreached-node';
const administered = http('administrator', every);
const restarting = [administered, root(every)];
/** Not needed for a node that is down or not in a cluster. */
const seesRuns = `if the cluster is running, to detect an operation in progress: ${http('administrator', 'one node')}`;
const watching = [http('monitoring', 'the nodes')];

const needsOf: Readonly<Record<string, readonly string[]>> = {
  'rolling-upgrade': [
    ...restarting,
    'apt or dnf on the nodes, with repositories that have the version; or custom commands (--install-command)',
  ],
  'rolling-restart': restarting,
  'restart-node': restarting,
  'drain-node': [administered, root('the node to drain')],
  'create-cluster': [
    http('administrator', 'the first node'),
    root(every),
    'the same RabbitMQ version installed and running on every node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'add-node': [
    http('administrator', 'every member'),
    root('the members and the new node'),
    'the same RabbitMQ version installed and running on the new node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'remove-node': [http('administrator', 'every remaining node'), root(every), unlessDead],
  'replace-node': [
    http('administrator', 'every remaining node'),
    root('the members and the new node'),
    unlessDead,
    'the same RabbitMQ version installed and running on the new node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'stop-cluster': restarting,
  'start-cluster': [root(every), `once the nodes are up, ${administered}`],
  'start-node': [root('the node to start'), seesRuns],
  'stop-node': [root('the node to stop'), seesRuns],
  backup: [administered, `${root(every)}`, 'a new or empty local directory'],
  restore: [
    `with --definitions and --configuration: ${administered}`,
    `with --configuration and --data: ${root(every)}`,
    'with --data: the same RabbitMQ series installed and stopped on every node',
  ],
  'diff-definitions': ['for files: nothing', `for each cluster: ${http('administrator', 'one node')}`],
  'rebalance-leaders': [
    http('administrator', 'one node'),
    'with --type or a pattern: SSH to a node, with sudo, to run rabbitmq-queues',
  ],
  health: [
    `${http('monitoring', every)}; administrator shows more`,
    'SSH to every node, with sudo, for clocks and for checks that old versions lack over HTTP; otherwise these are skipped',
  ],
  watch: watching,
  doctor: ['HTTP, SSH and sudo, where available: it reports which of them fail'],
  'on-node': ['SSH to the node, with sudo'],
};
