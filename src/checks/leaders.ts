import { commandToType } from '../advice.js';
import { ApiRefused } from '../api/errors.js';
import { path } from '../api/management-api.js';
import { listQueues, type Queue } from '../api/queues.js';
import { NotFound } from '../errors.js';
import type { HealthFinding } from './finding.js';
import { joinNames } from './message-parts.js';
import type { NamedNode } from './node-queries.js';
import { type CriticalQueue, queuesInAnswer } from './quorum.js';

/** Describes queues that are down or have no leader. */
export const leaderlessFinding = (names: readonly string[]): HealthFinding => ({
  ...{ check: 'leaders', level: 'critical', names },
  message: `queues without a leader, or down: ${joinNames(names)}`,
  advice: `Start the nodes that have their replicas. List those nodes: ${commandToType('list_queues', ['name', 'type', 'state', 'members'])}`,
});

/** Returns the queues and streams that have no leader or are not running, as `VHOST NAME`. Throws API errors. */
export async function listLeaderlessQueues(via: NamedNode): Promise<readonly string[]> {
  const queues = await listQueues(via.node.api, undefined, ['type', 'state', 'leader', 'node']);
  return queues.filter(isLeaderless).map(({ vhost, name }) => `${vhost} ${name}`);
}

/** Needs the columns type, state, leader and node. A quorum queue that has lost its majority still names its last leader. */
export const isLeaderless = ({ state, type, leader, node }: Queue): boolean =>
  (state !== undefined && outOfService.has(state)) || (type !== 'classic' && state !== undefined && !(leader ?? node));

const outOfService: ReadonlySet<string> = new Set(['down', 'minority', 'stopped', 'crashed', 'terminated']);

/**
 * Returns the quorum queues of all virtual hosts that this member sees without an elected leader. Undefined before 4.1,
 * which lacks the check. Throws API errors.
 */
export async function withoutElectedLeader({ node }: NamedNode): Promise<readonly CriticalQueue[] | undefined> {
  try {
    await node.api.request('GET', path`health/checks/quorum-queues-without-elected-leaders/all-vhosts`);
    return [];
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return queuesInAnswer(error.answer, String(error.answer.reason ?? error.message));
  }
}
