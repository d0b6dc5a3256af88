import { commandToType } from '../advice.js';
import { path } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import type { HealthFinding } from './finding.js';
import { askNodeToolOrThrow, failedServerCheck, type NamedNode } from './node-queries.js';

/** Checks that this node's metadata store exists and has data (reported since 4.0.6). */
export async function checkMetadataStore({ node, name }: NamedNode): Promise<readonly HealthFinding[]> {
  const problem = await metadataStoreProblem({ node, name });
  return problem === undefined ? [] : [metadataStoreFinding(name, problem)];
}

/** Describes a problem of the metadata store that the node `name` sees. */
export function metadataStoreFinding(name: string, problem: string): HealthFinding {
  return {
    ...{ check: 'metadata-store', level: 'critical', node: name },
    message: `the metadata store is unhealthy: ${problem}`,
    advice: `A majority of its members must be running. List them: ${commandToType('metadata_store_status', [], { node: name })}`,
  };
}

/**
 * Returns the server's description of a problem with this member's metadata store. Undefined if it is healthy, and
 * before 4.0.6, which lacks the check.
 */
async function metadataStoreProblem(member: NamedNode): Promise<string | undefined> {
  const answer = await failedServerCheck(member, path`health/checks/metadata-store/initialized/with-data`);
  return answer === undefined || answer === 'unknown' ? undefined : String(answer.reason ?? 'not initialised');
}

/**
 * Returns the problem that this member sees in Khepri's Raft group; undefined if the group has one leader and includes
 * every member. Throws the node tool's errors (`rabbitmq-diagnostics metadata_store_status`).
 */
export async function metadataGroupProblem(via: NamedNode, members: readonly string[]): Promise<string | undefined> {
  const { json } = await askNodeToolOrThrow(via, 'rabbitmq-diagnostics', 'metadata_store_status');
  const rows = Object.values(json).map(asRecord);
  const states = new Map(rows.map((row) => [String(row['Node Name']), String(row['Raft State'])]));
  const leaders = [...states.values()].filter((state) => state === 'leader').length;
  if (leaders !== 1) return leaders === 0 ? 'it has no leader' : `it has ${leaders} leaders`;
  const missing = members.filter((name) => !states.has(name));
  if (missing.length > 0) return `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} not in its group`;
  const out = [...states].filter(([, state]) => state !== 'leader' && state !== 'follower');
  return out.length === 0 ? undefined : out.map(([name, state]) => `${name} is ${state}`).join(', ');
}
