import { flag, oneOf, option, ours, words } from './input.js';
import { rollingFlags } from './rolling-options.js';

/** `drain-node NODE`, `drain-node plan NODE`, `drain-node status`. */
export const nodeArguments = {
  node: words('the node; or plan and the node; or status, resume, abort, history [RUN]'),
} as const;

const { nodes: _, canary: __, ...ofOneNode } = rollingFlags;

/** Options of `restart-node`: those of a rolling restart, except the multi-node ones. */
export const restartNodeFlags = ofOneNode;

/** Options of every operation on one node. */
export const nodeFlags = {
  'state-timeout': rollingFlags['state-timeout'],
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
  'allow-unreached-node': rollingFlags['allow-unreached-node'],
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

/** Custom commands to stop and start a broker when the method cannot be detected, such as for a container's main process. */
export const ownCommandFlags = {
  'stop-command': rollingFlags['stop-command'],
  'start-command': rollingFlags['start-command'],
  'version-command': rollingFlags['version-command'],
  'commands-on': rollingFlags['commands-on'],
} as const;

const syncCookie = ours(flag("give it the cluster's Erlang cookie; its broker restarts"));

const joining = {
  'allow-data-loss': ours(flag('go on although queues of the node are deleted')),
  'allow-version-skew': ours(flag('go on although the node runs another series of RabbitMQ')),
  ...nodeFlags,
  ...ownCommandFlags,
} as const;

/** Options of `add-node`. */
export const addNodeFlags = {
  'sync-cookie': syncCookie,
  'with-replicas': ours(flag('give it a replica of each quorum queue and stream; on a terminal that is asked')),
  ...joining,
} as const;

/** Options of `create-cluster`. */
export const createClusterFlags = {
  'sync-cookie': syncCookie,
  name: ours(option('what the cluster is to be called')),
  definitions: ours(option('a file of this machine with definitions that it gets')),
  admin: ours(option('a user that it gets, an administrator; its password is asked for, or the first line of stdin')),
  'admin-password-file': ours(option('a file of this machine with that password')),
  guest: ours(oneOf('what becomes of the user guest', ['keep', 'delete', 'change-password'], 'keep')),
  'guest-password-file': ours(option("a file of this machine with guest's new password; else asked for")),
  ...joining,
} as const;

/** `create-cluster NODE NODE`, `create-cluster status`. */
export const clusterArguments = {
  node: words(
    'the nodes, first the one that the others join; or plan and the nodes; or status, resume, abort, history [RUN]',
  ),
} as const;

/** Options of `remove-node`. */
export const removeNodeFlags = {
  ...nodeFlags,
  'allow-queue-loss': ours(flag('go on although queues are lost that are on this node alone')),
  'allow-unreached-node': ours(flag('go on although nobody can tell whether the node still runs')),
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
  ...ownCommandFlags,
} as const;

/** `replace-node OLD NEW`, `replace-node plan OLD NEW`, `replace-node status`. */
export const replaceArguments = {
  node: words('the old node and the new one; or plan and both; or status, resume, abort, history [RUN]'),
} as const;

/** Options of `replace-node`. */
export const replaceNodeFlags = {
  'sync-cookie': syncCookie,
  ...joining,
  ...removeNodeFlags,
} as const;

/** Options of `drain-node`. */
export const drainNodeFlags = {
  'allow-unavailable-queues': rollingFlags['allow-unavailable-queues'],
  'allow-low-capacity': rollingFlags['allow-low-capacity'],
  ...nodeFlags,
} as const;
