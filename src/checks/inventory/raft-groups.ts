// RabbitMQ's own check of majorities knows only queues, streams, Khepri and the stream coordinator.

import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { script } from '../../ssh/script.ts';

/** A Raft group that is neither a queue, Khepri nor the stream coordinator. */
export interface RaftGroup {
  readonly name: string;
  readonly members: readonly string[];
  /** The members whose replica does not run. */
  readonly missing: readonly string[];
}

/**
 * Returns the groups that have no majority without this node, in one call of its node tool.
 * Throws CheckFailed and the errors of `Node.tool`.
 */
export async function groupsThatNeed(node: ToolNode): Promise<readonly RaftGroup[]> {
  const expression = withOtherGroups(script('checks/inventory/scripts/list-groups.erl'));
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], {
    quiet: true,
    deadline: 60_000,
  });
  requireConnection(node.name, { code, stderr });
  if (code !== 0 || !/^groups_listed$/m.test(stdout))
    throw new CheckFailed(`${node.name} does not list its Raft groups`, { node: node.name, hint: stderr.trim() });
  return [...stdout.matchAll(/^group (.+) (\S+) (\S*)$/gm)]
    .map(([, name = '', members = '', missing = '']) => ({
      name,
      members: namesIn(members),
      missing: namesIn(missing),
    }))
    .filter(
      ({ members, missing }) =>
        members.filter((name) => name !== node.name && !missing.includes(name)).length <= members.length / 2,
    );
}

const namesIn = (list: string): readonly string[] => list.split(',').filter(Boolean);

/** Returns an Erlang program as one line, in which it can call the functions of other-groups.erl. */
export const withOtherGroups = (program: string): string =>
  `${script('checks/inventory/scripts/other-groups.erl')}${program}`.replace(/\n\s*/g, ' ').trim();

const purposes = new Map([
  ['rabbit_sole_conn_ra', 'the sole connections of AMQP 1.0'],
  ['mqtt_node', 'the client ids of MQTT'],
]);

/** `the Raft group mqtt_node (the client ids of MQTT)`. */
export const groupTitle = (name: string): string =>
  `the Raft group ${name}${purposes.has(name) ? ` (${purposes.get(name)})` : ''}`;
