import type { ManagementApi } from '../../api/management-api.ts';
import { narrowedTo } from '../../api/name-filter.ts';
import { type Queue, queueItems, queueItemsWithDown } from '../../api/queues.ts';
import { hasQueueTotals } from '../../api/unlisted-queues.ts';
import { type CliError, NotFound, NotPermitted } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { askEach } from '../facts/node-queries.ts';
import { answering, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinNames, namesOf, type Outcome, outcome, queueName, queueSubjects } from '../finding.ts';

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
  const columns = [minConsumers === undefined ? 'name' : 'consumers'];
  const list = (await hasQueueTotals(api))
    ? queueItemsWithDown(api, vhost, columns)
    : queueItems(narrowedTo(api, 'queues', names), vhost, columns);
  for await (const batch of list) found.push(...batch.filter(({ name }) => wanted.has(name)));
  return found;
}

const queuesIn = (vhost: string, names: readonly string[]) => queueSubjects(names.map((name) => ({ vhost, name })));

function missingQueues(queues: readonly Queue[], { vhost, names: wanted }: NamedQueues): readonly HealthFinding[] {
  const existing = new Set(queues.map(({ name }) => name));
  const objects = queuesIn(
    vhost,
    wanted.filter((name) => !existing.has(name)),
  );
  const names = namesOf(objects);
  if (names.length === 0) return [];
  return [
    {
      check: 'queues',
      level: 'critical',
      objects,
      problem: `${joinNames(names)} ${names.length === 1 ? 'does' : 'do'} not exist`,
      advice: `Check the names and -p, or start the application that declares the queues. List all queues: ${commandToType('list_queues', [], { 'all-vhosts': true })}`,
    },
  ];
}

function missingConsumers(queues: readonly Queue[], { vhost, minConsumers }: NamedQueues): readonly HealthFinding[] {
  if (minConsumers === undefined) return [];
  const label = ({ name }: Queue) => queueName(vhost, name);
  const subjects = (some: readonly Queue[]) => queueSubjects(some.map(({ name }) => ({ vhost, name })));
  const few = queues.filter(({ consumers }) => typeof consumers === 'number' && consumers < minConsumers);
  const unknown = queues.filter(({ consumers }) => typeof consumers !== 'number');
  const count = ({ consumers }: Queue) => (consumers === 0 ? 'none' : `${consumers} of ${minConsumers}`);
  const list = `List the consumers: ${commandToType('list_consumers', [], { vhost })}`;
  const findings: readonly HealthFinding[] = [
    {
      check: 'consumers',
      level: 'critical',
      objects: subjects(few),
      problem: joinNames(few.map((queue) => `${label(queue)} has ${count(queue)}`)),
      advice: `Start the applications that consume from these queues. ${list}`,
    },
    {
      check: 'consumers',
      level: 'warning',
      objects: subjects(unknown),
      problem: `the server reports no count for ${joinNames(unknown.map(label))}`,
      advice: `The queue is new or down, or the server keeps no statistics. ${list}`,
    },
  ];
  return findings.filter(({ objects = [] }) => objects.length > 0);
}

function unlisted(error: CliError, { vhost, names }: NamedQueues): readonly HealthFinding[] {
  const grant = `The user needs access to the virtual host. An administrator can grant it without any rights: ${commandToType('set_permissions', ['USER', '^$', '^$', '^$'], { vhost, username: 'ADMIN' })}`;
  if (error instanceof NotFound)
    return [
      {
        check: 'queues',
        level: 'critical',
        objects: queuesIn(vhost, names),
        problem: `the virtual host ${vhost} does not exist`,
        advice: `Check -p against this list: ${commandToType('list_vhosts')}`,
      },
    ];
  const advice = error instanceof NotPermitted ? grant : 'Try again, with a longer --timeout if the node is busy.';
  return [
    { check: 'queues', level: 'warning', problem: `cannot list the queues in ${vhost}: ${error.message}`, advice },
  ];
}
