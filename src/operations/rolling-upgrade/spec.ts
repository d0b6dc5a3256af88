import { allowing } from '../../cluster/stored-runs/run-options.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { readParentLock } from '../../runs/lock/read-lock.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { rollingSpec } from '../../runs/rolling/rolling-spec.ts';
import { filesOfPut } from '../rolling-restart/spec.ts';
import { type UpgradeFlags, upgradeOptionsOf } from './options.ts';
import { rollingUpgrade } from './procedure.ts';
import { upgradeTexts } from './texts.ts';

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
