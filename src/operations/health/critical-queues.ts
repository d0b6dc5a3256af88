import { ApiRefused } from '../../api/errors.js';
import { path } from '../../api/management-api.js';
import { asRecord } from '../../api/shapes.js';
import { CheckFailed, NotFound } from '../../errors.js';
import type { AskedMember } from '../member.js';
import { askOwnTool } from './own-tool.js';
import { runs } from './running-version.js';

/**
 * A queue, stream or RabbitMQ component that would lose its majority or its only synchronised mirror if the node
 * stopped now.
 */
export interface CriticalQueue {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
}

/**
 * Asks the node for its quorum-critical queues (facts §1: the check is node-local) over HTTP, or through the node tool
 * before 3.8.10. A drained node is inherently critical, so call this before draining. Throws API and node tool errors.
 */
export async function quorumCritical(member: AskedMember): Promise<readonly CriticalQueue[]> {
  return ofEither(member, 'node-is-quorum-critical', 'check_if_node_is_quorum_critical');
}

/** Like `quorumCritical`, without HTTP, which an unclustered node may refuse. */
export const quorumCriticalByTool = (member: AskedMember): Promise<readonly CriticalQueue[]> =>
  byOwnTool(member, 'check_if_node_is_quorum_critical');

/** Classic queues whose mirrors are not synchronised; none from 4.0 on, which has no mirrors. */
export async function mirrorCritical(member: AskedMember): Promise<readonly CriticalQueue[]> {
  if (await runs(member, '4.0.0')) return [];
  return ofEither(member, 'node-is-mirror-sync-critical', 'check_if_node_is_mirror_sync_critical');
}

/**
 * Returns the quorum queues of all virtual hosts that this member sees without an elected leader. Undefined before 4.1,
 * which lacks the check. Throws API errors.
 */
export async function withoutElectedLeader({ node }: AskedMember): Promise<readonly CriticalQueue[] | undefined> {
  try {
    await node.api.request('GET', path`health/checks/quorum-queues-without-elected-leaders/all-vhosts`);
    return [];
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return queuesOf(error.answer, String(error.answer.reason ?? error.message));
  }
}

async function ofEither(member: AskedMember, check: string, command: string): Promise<readonly CriticalQueue[]> {
  try {
    await member.node.api.request('GET', path`health/checks/${check}`);
    return [];
  } catch (error) {
    if (error instanceof NotFound) return byOwnTool(member, command);
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return queuesOf(error.answer, String(error.answer.reason ?? error.message));
  }
}

async function byOwnTool(member: AskedMember, command: string): Promise<readonly CriticalQueue[]> {
  const { code, json, stderr } = await askOwnTool(member, 'rabbitmq-queues', command);
  if (code === 0) return [];
  if (code !== 69 || !Array.isArray(json.queues)) {
    throw new CheckFailed(`rabbitmq-queues ${command} failed on ${member.name} with code ${code}`, {
      node: member.name,
      hint: stderr || JSON.stringify(json),
    });
  }
  return queuesOf(json, String(json.message ?? command));
}

/** A failed check that names no queue still counts as failed. */
function queuesOf(answer: Readonly<Record<string, unknown>>, reason: string): readonly CriticalQueue[] {
  const queues = Array.isArray(answer.queues) ? answer.queues.map(asRecord) : [];
  if (queues.length === 0) return [{ name: reason, vhost: '', type: '' }];
  return queues.map((queue) => ({
    name: String(queue.name ?? queue.readable_name ?? ''),
    // RabbitMQ's internal Raft components have no virtual host: "(not applicable)".
    vhost: String(queue.virtual_host ?? '').replace(/^\(not applicable\)$/, ''),
    type: String(queue.type ?? ''),
  }));
}
