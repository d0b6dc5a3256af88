import type { NodeState } from '../state-name.js';

/** The condition of a node whose turn stopped in each state. Helps the operator decide the next step. */
export const nodeConditions: Readonly<Record<NodeState, string>> = {
  gate: 'the node was not changed',
  'hook-before': 'the node was not changed, except by the hook',
  'await-quorum': 'the node was not changed',
  'await-mirrors': 'the node was not changed',
  'move-leaders': 'the node is in service; stream leaders may have moved',
  drain: 'the node is running and may be drained: if so, clients cannot connect until the run is resumed or aborted',
  'verify-drain': 'the node is running and drained: clients cannot connect until the run is resumed or aborted',
  stop: 'the node is being stopped; this continues in the background',
  'prove-down': 'the node is stopped',
  backup: 'the node is stopped, with its previous package',
  install: 'the node is stopped; any running installation continues in the background',
  start: 'the node is being started; this continues in the background',
  'await-boot': 'the node was started, but may not be up yet',
  'await-rejoin': 'the node is up, but may not have rejoined the cluster yet',
  'await-catchup': 'the node is up and in the cluster; its replicas may not have caught up yet',
  'hook-after': 'the node is done except for the hook',
  soak: 'the node is done and was being monitored',
  'sync-cookie':
    'the node is not a member, and may be stopped or already have the cluster cookie; its data is unchanged',
  reset: 'the node is not a member; it is stopped, and may have lost its data',
  join: 'the node is reset and stopped; it may or may not have joined the cluster',
  'start-app': 'the node is a member, but may not be running',
  grow: 'the new node is a member, and has some of the replicas; the old node still has all of its replicas',
  'await-sync':
    'the new node is a member, and its replicas are synchronising in the background; the old node still has all of its replicas',
  shrink: 'the node is a member and in service; some replicas may have been removed from it',
  'stop-app': 'the node is a member, and drained or stopped; replicas were removed from it',
  leave: 'the node is stopped, and may have left the cluster and been reset',
  import: 'the cluster is in service; some of the definitions may have been imported',
  'put-files': 'the node is in service with its old settings; some of its files may have been restored',
  'put-data': 'the node is stopped; its data is either unchanged or restored from the backup',
  forget: 'the node is stopped; the other nodes may still list it as a member',
};
