import { commandOf, type RunKind } from '../../cluster/lock/run-kind.js';
import type { StateName } from '../../cluster/lock/state-name.js';

/** Describes each state for users who have not read the documentation. */
export const stateDescriptions: Readonly<Record<StateName, string>> = {
  gate: 'checking that the rest of the cluster is healthy',
  'hook-before': 'running your hook',
  'await-quorum': 'waiting until every quorum queue can do without this node',
  'await-mirrors': 'waiting until all mirrors are synchronised',
  'move-leaders': 'moving leaders to other nodes',
  drain: 'putting the node into maintenance mode',
  'verify-drain': 'asking the other nodes whether it is drained',
  stop: 'stopping the broker',
  'prove-down': 'checking that its process has exited and left epmd',
  backup: 'copying the data directory',
  install: 'installing the package',
  start: 'starting the broker',
  'await-boot': 'waiting for the broker to boot',
  'await-rejoin': 'waiting until the other nodes see it again',
  'await-catchup': 'waiting until its replicas have caught up',
  'hook-after': 'running your hook',
  soak: 'monitoring the cluster for problems',
  'sync-cookie': 'giving it the Erlang cookie of the cluster',
  reset: 'stopping RabbitMQ and resetting the node',
  join: 'joining the cluster',
  'start-app': 'starting RabbitMQ on the node',
  grow: 'adding replicas of quorum queues and streams',
  'await-sync': 'waiting until its replicas are in sync',
  shrink: 'removing its replicas',
  'stop-app': 'stopping RabbitMQ on the node',
  leave: 'leaving the cluster, which resets the node',
  forget: 'removing it from the member list',
  import: 'importing definitions',
  'put-files': 'writing its configuration files',
  'put-data': 'restoring its data',
  stage: 'downloading packages on all hosts',
  trial: 'booting the new version in isolation on all hosts',
  export: 'exporting definitions',
  remember: 'recording the stop order on every machine',
  'start-all': 'starting all nodes in parallel',
  flags: 'enabling feature flags',
  rebalance: 'rebalancing leaders',
  name: 'naming the cluster',
  admin: 'creating the administrator',
  manifest: 'writing the backup manifest',
  verify: 'comparing with the previous state',
  release: 'releasing the lock',
  guest: 'securing the guest user',
};

/** `rolling-upgrade of prod to 4.0.9-1`. */
export const runTitle = (run: { kind: RunKind; cluster: string; target?: string | undefined }): string =>
  `${commandOf[run.kind]} of ${run.cluster}${run.target === undefined ? '' : ` to ${run.target}`}`;
