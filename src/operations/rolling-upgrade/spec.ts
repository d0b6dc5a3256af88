import { allowing } from '../../cluster/stored-runs/run-options.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { clusterLock } from '../../runs/lock/lock-kind.js';
import { readParentLock } from '../../runs/lock/read-lock.js';
import type { Plan } from '../../runs/records/plan.js';
import { rollingSpec } from '../../runs/rolling/rolling-spec.js';
import { filesOfPut } from '../rolling-restart/spec.js';
import { type UpgradeFlags, upgradeOptionsOf } from './options.js';
import { rollingUpgrade } from './procedure.js';
import { upgradeTexts } from './texts.js';

export const rollingUpgradeSpec: OperationSpec<Plan, UpgradeFlags> = {
  ...rollingSpec,
  kind: 'upgrade',
  options: upgradeOptionsOf,
  states: [
    'stage',
    'trial',
    'keep-defaults',
    'prepare-machines',
    'put-settings',
    'install',
    'flags',
    ...rollingSpec.states,
  ],
  overrides: {
    ...rollingSpec.overrides,
    'unreached-node':
      'leave the feature flags off if a member is missing; with abort: skip a node that cannot be checked',
    'oversized-messages': 'continue even if RabbitMQ 4 will refuse messages above 16 MiB',
    ...allowing(
      'unsupported-path',
      'unknown-series',
      'flags-off',
      'config-blockers',
      'deprecated-features',
      'failed-trial',
      'no-way-back',
      'ram-nodes',
      'retained-loss',
    ),
  },
  lock: { ...clusterLock, readRival: readParentLock },
  texts: upgradeTexts,
  procedure: rollingUpgrade,
  upgradesPackages: true,
  programs: filesOfPut,
  supersededBy: 'upgrade-all-at-once',
};
