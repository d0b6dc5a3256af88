/** Lists a whole-cluster command's requirements, one per line, in order of use. */
export function wholeClusterNeeds(name: string): readonly string[] {
  const [first = ''] = name.split(/[ :]/);
  const needs = first === 'generate' ? watching : needsOf[first];
  if (needs === undefined) throw new Error(`${name}: say in whole-cluster-needs.ts what it needs`);
  return needs;
}

/** Returns the lowest tag sufficient for the whole command. */
export const tagOfWholeCluster = (name: string): string =>
  wholeClusterNeeds(name).some((line) => line.includes('the tag administrator')) ? 'administrator' : 'monitoring';

const http = (tag: string, of: string): string => `HTTP of ${of}: rabbitmq_management, a user with the tag ${tag}`;

/** Stopping and starting services and writing files need root or passwordless sudo. */
const root = (of: string): string => `SSH to ${of}, and there root or sudo without a password`;

const every = 'every node';
const unlessDead = 'of a node that is dead neither: --allow-unreached-node';
const administered = http('administrator', every);
const restarting = [administered, root(every)];
/** Not needed for a node that is down or not in a cluster. */
const seesRuns = `while the cluster runs, to see whether an operation is under way: ${http('administrator', 'one node')}`;
const watching = [http('monitoring', 'the nodes')];

const needsOf: Readonly<Record<string, readonly string[]>> = {
  'rolling-upgrade': [
    ...restarting,
    'apt or dnf there, with repositories that have the version; or commands of your own (--install-command)',
  ],
  'rolling-restart': restarting,
  'restart-node': restarting,
  'drain-node': [administered, root('the node that is drained')],
  'create-cluster': [
    http('administrator', 'the first node'),
    root(every),
    'on each RabbitMQ of one version, installed and running',
    'open between all of them: ports 4369 and 25672, both ways',
  ],
  'add-node': [
    http('administrator', 'every member'),
    root('the members and the new node'),
    'on the new node RabbitMQ of the same version, installed and running',
    'open between them: ports 4369 and 25672, both ways',
  ],
  'remove-node': [http('administrator', 'every node that stays'), root(every), unlessDead],
  'replace-node': [
    http('administrator', 'every node that stays'),
    root('the members and the new node'),
    unlessDead,
    'on the new node RabbitMQ of the same version, installed and running',
    'open between them: ports 4369 and 25672, both ways',
  ],
  'stop-cluster': restarting,
  'start-cluster': [root(every), `then, when they are up, ${administered}`],
  'start-node': [root('the node that is started'), seesRuns],
  'stop-node': [root('the node that is stopped'), seesRuns],
  backup: [administered, `${root(every)}`, 'a directory here that is new or empty'],
  restore: [
    `with --definitions and --configuration: ${administered}`,
    `with --configuration and --data: ${root(every)}`,
    'with --data: RabbitMQ of the same series, installed and stopped on all of them',
  ],
  'diff-definitions': ['for files nothing', `for each cluster: ${http('administrator', 'one node')}`],
  'rebalance-leaders': [
    http('administrator', 'one node'),
    'with --type or a pattern: SSH to a node, and sudo there, for its own rabbitmq-queues',
  ],
  health: [
    `${http('monitoring', every)}; with administrator it sees more`,
    'SSH to each, and sudo there, for what HTTP does not tell: clocks, and checks of old versions; without it these are left out',
  ],
  watch: watching,
  doctor: ['what there is of HTTP, SSH and sudo: it tells which of them fails'],
  'on-node': ['SSH to the node, and sudo there'],
};
