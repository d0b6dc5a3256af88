import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { openMachines } from '../../runs/reach/open-run-nodes.js';
import type { Plan } from '../../runs/records/plan.js';
import { type UpgradeFlags, upgradeOptionsOf } from '../rolling-upgrade/options.js';
import { rollingUpgradeSpec } from '../rolling-upgrade/spec.js';
import { lockAroundOutage } from './lock.js';
import { allAtOnce } from './procedure.js';
import { allAtOnceTexts } from './texts.js';

export const allAtOnceSpec: OperationSpec<Plan, UpgradeFlags> = {
  kind: 'upgrade-all-at-once',
  options: upgradeOptionsOf,
  states: [
    'stage',
    'trial',
    'export',
    'keep-defaults',
    'gate',
    'hook-before',
    'block-publish',
    'await-empty',
    'remember',
    'stop',
    'prove-down',
    'backup',
    'install',
    'start-all',
    'start',
    'await-boot',
    'await-rejoin',
    'compare-plugins',
    'await-catchup',
    'hook-after',
    'flags',
    'rebalance',
    'verify',
    'watch-clients',
    'release',
  ],
  overrides: {
    ...rollingUpgradeSpec.overrides,
    'queued-messages': 'with --drain-queues: continue even if messages remain in the queues',
  },
  lock: lockAroundOutage,
  nodes: openMachines,
  texts: allAtOnceTexts,
  procedure: allAtOnce,
  takesMembersOut: true,
  upgradesPackages: true,
  supersededBy: 'upgrade',
};
