import { commandToType } from '../advice.js';
import type { ManagementApi } from '../api/management-api.js';
import { type Queue, queueItems } from '../api/queues.js';
import { type CliError, NotFound, NotPermitted } from '../errors.js';
import { askEach } from './each-node.js';
import { type HealthFinding, type Outcome, outcome } from './finding.js';
import { joinNames, queueName } from './message-parts.js';
import { answering, type Snapshot } from './snapshot.js';

/** The queues of `health --queues`. */
export interface NamedQueues {
  readonly vhost: string;
  readonly names: readonly string[];
  readonly minConsumers: number | undefined;
}

/**
 * Checks that the queues exist and have enough consumers. The user asked for these very queues, so an unknown result is
 * a warning: an alert must not end only because the numbers are missing.
 */
export async function checkNamedQueues({ nodes }: Snapshot, wanted: NamedQueues): Promise<Outcome> {
  const { found, unchecked } = await askEach(answering(nodes).slice(0, 1), async ({ node }) => {
    const queues = await findQueues(node.api, wanted);
    return [...missingQueues(queues, wanted), ...missingConsumers(queues, wanted)];
  });
  return outcome(
    [...found, ...unchecked.flatMap(({ error }) => unlisted(error, wanted))],
    unchecked.map(() => ({ check: 'consumers', reason: 'the queues could not be listed' })),
  );
}

async function findQueues(api: ManagementApi, { vhost, names, minConsumers }: NamedQueues): Promise<readonly Queue[]> {
  const wanted = new Set<string | undefined>(names);
  const found: Queue[] = [];
  for await (const batch of queueItems(api, vhost, [minConsumers === undefined ? 'name' : 'consumers']))
    found.push(...batch.filter(({ name }) => wanted.has(name)));
  return found;
}

function missingQueues(queues: readonly Queue[], { vhost, names: wanted }: NamedQueues): readonly HealthFinding[] {
  const existing = new Set(queues.map(({ name }) => name));
  const names = wanted.filter((name) => !existing.has(name)).map((name) => queueName(vhost, name));
  if (names.length === 0) return [];
  return [
    {
      ...{ check: 'queues', level: 'critical', names },
      message: `${joinNames(names)} ${names.length === 1 ? 'does' : 'do'} not exist`,
      advice: `Check the names and -p, or start the application that declares the queues. List all queues: ${commandToType('list_queues', [], { 'all-vhosts': true })}`,
    },
  ];
}

function missingConsumers(queues: readonly Queue[], { vhost, minConsumers }: NamedQueues): readonly HealthFinding[] {
  if (minConsumers === undefined) return [];
  const label = ({ name }: Queue) => queueName(vhost, name);
  const few = queues.filter(({ consumers }) => typeof consumers === 'number' && consumers < minConsumers);
  const unknown = queues.filter(({ consumers }) => typeof consumers !== 'number').map(label);
  const count = ({ consumers }: Queue) => (consumers === 0 ? 'none' : `${consumers} of ${minConsumers}`);
  const list = `List the consumers: ${commandToType('list_consumers', [], { vhost })}`;
  const findings: readonly HealthFinding[] = [
    {
      ...{ check: 'consumers', level: 'critical', names: few.map(label) },
      message: joinNames(few.map((queue) => `${label(queue)} has ${count(queue)}`)),
      advice: `Start the applications that consume from these queues. ${list}`,
    },
    {
      ...{ check: 'consumers', level: 'warning', names: unknown },
      message: `the server reports no count for ${joinNames(unknown)}`,
      advice: `The queue is new or down, or the server keeps no statistics. ${list}`,
    },
  ];
  return findings.filter(({ names = [] }) => names.length > 0);
}

function unlisted(error: CliError, { vhost, names }: NamedQueues): readonly HealthFinding[] {
  const grant = `The user needs access to the virtual host. An administrator can grant it without any rights: ${commandToType('set_permissions', ['USER', '^$', '^$', '^$'], { vhost, username: 'ADMIN' })}`;
  // 4.3 also answers 404 to a user without access.
  if (error instanceof NotFound)
    return [
      {
        ...{ check: 'queues', level: 'critical', names: names.map((name) => queueName(vhost, name)) },
        message: `the virtual host ${vhost} does not exist, or the user has no access to it`,
        advice: `Check -p against this list: ${commandToType('list_vhosts')}\n${grant}`,
      },
    ];
  const advice = error instanceof NotPermitted ? grant : 'Try again, with a longer --timeout if the node is busy.';
  return [
    { check: 'queues', level: 'warning', message: `cannot list the queues in ${vhost}: ${error.message}`, advice },
  ];
}
