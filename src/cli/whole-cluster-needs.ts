/** Lists a whole-cluster command's requirements, one per line, in order of use. */
export function wholeClusterRequirements(name: string): readonly string[] {
  const [first = ''] = name.split(/[ :]/);
  const needs = first === 'generate' ? monitoringRequirements : requirementsByCommand[first];
  if (needs === undefined) throw new Error(`${name}: add its requirements to help/requirements.ts`);
  return needs;
}

/** Returns the lowest tag sufficient for the whole command. */
export const tagOfWholeCluster = (name: string): string =>
  wholeClusterRequirements(name).some((line) => line.includes('the tag administrator'))
    ? 'administrator'
    : 'monitoring';

const http = (tag: string, nodes: string): string =>
  `HTTP to ${nodes}: rabbitmq_management, a user with the tag ${tag}`;

/** Stopping and starting services and writing files need root or passwordless sudo. */
const rootSsh = (nodes: string): string => `SSH to ${nodes}, as root or with passwordless sudo`;

const everyNode = 'every node';
const deadNodeException = 'neither for a dead node, with --allow-unreached-node';
const adminHttp = http('administrator', everyNode);
const restartRequirements = [adminHttp, rootSsh(everyNode)];
/** Not needed for a node that is down or not in a cluster. */
const runDetection = `if the cluster is running, to detect an operation in progress: ${http('administrator', 'one node')}`;
const monitoringRequirements = [http('monitoring', 'the nodes')];

const requirementsByCommand: Readonly<Record<string, readonly string[]>> = {
  'rolling-upgrade': [
    ...restartRequirements,
    'apt or dnf on the nodes, with repositories that have the version; or custom commands (--install-command)',
  ],
  'rolling-restart': restartRequirements,
  'restart-node': restartRequirements,
  'drain-node': [adminHttp, rootSsh('the node to drain')],
  'create-cluster': [
    http('administrator', 'the first node'),
    rootSsh(everyNode),
    'the same RabbitMQ version installed and running on every node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'add-node': [
    http('administrator', 'every member'),
    rootSsh('the members and the new node'),
    'the same RabbitMQ version installed and running on the new node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'remove-node': [http('administrator', 'every remaining node'), rootSsh(everyNode), deadNodeException],
  'replace-node': [
    http('administrator', 'every remaining node'),
    rootSsh('the members and the new node'),
    deadNodeException,
    'the same RabbitMQ version installed and running on the new node',
    'ports 4369 and 25672 open between all nodes, both ways',
  ],
  'stop-cluster': restartRequirements,
  'start-cluster': [rootSsh(everyNode), `once the nodes are up, ${adminHttp}`],
  'start-node': [rootSsh('the node to start'), runDetection],
  'stop-node': [rootSsh('the node to stop'), runDetection],
  backup: [adminHttp, `${rootSsh(everyNode)}`, 'a new or empty local directory'],
  restore: [
    `with --definitions and --configuration: ${adminHttp}`,
    `with --configuration and --data: ${rootSsh(everyNode)}`,
    'with --data: the same RabbitMQ series installed and stopped on every node',
  ],
  'diff-definitions': ['for files: nothing', `for each cluster: ${http('administrator', 'one node')}`],
  'rebalance-leaders': [
    http('administrator', 'one node'),
    'with --type or a pattern: SSH to a node, with sudo, to run rabbitmq-queues',
  ],
  health: [
    `${http('monitoring', everyNode)}; administrator shows more`,
    'SSH to every node, with sudo, for clocks and for checks that old versions lack over HTTP; otherwise these are skipped',
  ],
  watch: monitoringRequirements,
  doctor: ['HTTP, SSH and sudo, where available: it reports which of them fail'],
  'on-node': ['SSH to the node, with sudo'],
};
