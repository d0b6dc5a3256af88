import { requireConnection } from '../../cluster/tool-connection.js';
import { CheckFailed } from '../../errors.js';
import type { ToolNode } from '../../queues/ask-queues.js';
import { script } from '../../ssh/script.js';
import { commandToType } from '../../text/advice.js';
import { askEach, type NamedNode } from '../facts/node-queries.js';
import { type HealthFinding, joinNames, namesOf, queueNames, queueSubjects } from '../finding.js';

/** A replica of a quorum queue that has no process or no data, although its node is in service. */
export interface DeadReplica {
  readonly vhost: string;
  readonly name: string;
  /** The name of its directory. Empty if it has none. */
  readonly folder: string;
}

/** The Raft group that manages all streams. It is listed like a queue, as in RabbitMQ's own checks. */
export const streamCoordinator = { vhost: '', name: 'rabbit_stream_coordinator' };
export const isStreamCoordinator = ({ vhost }: DeadReplica): boolean => vhost === streamCoordinator.vhost;

const question = script('checks/queues/scripts/dead-replicas.erl').replace(/\n\s*/g, ' ').trim();

/** Asks a node in one call of its node tool. Throws CheckFailed and the errors of `Node.tool`. */
export async function listDeadReplicas(node: ToolNode): Promise<readonly DeadReplica[]> {
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', question], {
    quiet: true,
    deadline: 60_000,
  });
  requireConnection(node.name, { code, stderr });
  if (code !== 0 || !/^replicas_asked$/m.test(stdout))
    throw new CheckFailed(`${node.name} does not report which of its replicas run`, {
      node: node.name,
      hint: stderr.trim(),
    });
  return [...stdout.matchAll(/^dead (\S+) (.*)$/gm)].map(([, key = '', folder = '']) => ({
    ...decodeQueue(key),
    folder,
  }));
}

/** Scripts print a queue as `VHOST\0NAME` in base64. */
export function decodeQueue(key: string): Pick<DeadReplica, 'vhost' | 'name'> {
  const [vhost = '', ...name] = Buffer.from(key, 'base64').toString().split('\0');
  return { vhost, name: name.join('\0') };
}

/** Returns at most one finding. Throws like `listDeadReplicas`. */
export async function checkDeadReplicas({ name, node }: NamedNode): Promise<readonly HealthFinding[]> {
  const dead = await listDeadReplicas(node);
  const names = queueNames(dead);
  if (names.length === 0) return [];
  const [problem, reason] = dead.some(isStreamCoordinator)
    ? [`runs, but these replicas on it do not: ${joinNames(names)}`, 'It has probably lost its data.']
    : [`runs, but its replicas of these quorum queues do not: ${joinNames(names)}`, 'Their files may be damaged.'];
  const advice = `${reason} Stop no other node.\nTo rebuild them from the other replicas: ${commandToType('repair-node', [name])}`;
  const objects = queueSubjects(dead);
  return [{ check: 'quorum', level: 'warning', node: name, cause: 'dead-replicas', objects, problem, advice }];
}

/**
 * Every node of a queue reports that it lacks a replica. Replaces these findings with one about the node whose replica is
 * dead. They stay if that node cannot be asked.
 */
export async function withDeadReplicas(
  found: readonly HealthFinding[],
  nodes: readonly NamedNode[],
): Promise<readonly HealthFinding[]> {
  // A node that lacks its replica of the stream coordinator answers this check with an error.
  const symptoms = found.filter(({ check, lasting }) => check === 'quorum' && lasting !== 'structural');
  if (symptoms.length === 0) return found;
  const { found: dead } = await askEach(nodes, checkDeadReplicas);
  const located = new Set(dead.flatMap(({ objects = [] }) => namesOf(objects)));
  const isExplained = ({ node, objects }: HealthFinding) =>
    objects ? namesOf(objects).every((name) => located.has(name)) : dead.some((one) => one.node === node);
  return [...dead, ...found.filter((one) => !(symptoms.includes(one) && isExplained(one)))];
}
