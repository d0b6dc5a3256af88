import { allowing, nodeOverrides, stopOverrides } from '../../cluster/stored-runs/run-options.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { clusterLock } from '../lock/lock-kind.ts';
import { openAllMembers } from '../reach/open-run-nodes.ts';
import { rollingTurn } from './procedure.ts';

/** What the operations that restart nodes one by one have in common. */
export const rollingSpec = {
  states: ['export', ...rollingTurn.steps.map(({ state }) => state), 'rebalance', 'verify', 'watch-clients', 'release'],
  overrides: {
    ...allowing(
      'unavailable-queues',
      'unsupported-erlang',
      'low-capacity',
      'small-disk',
      'node-cleanup',
      'boot-definitions',
      'deprecated-features',
      'refused-clients',
      'silent-clients',
      'lost-consumers',
      'lost-plugins',
    ),
    ...stopOverrides,
    ...nodeOverrides,
  },
  lock: clusterLock,
  nodes: openAllMembers,
  takesMembersOut: true,
} as const satisfies Partial<OperationSpec>;
