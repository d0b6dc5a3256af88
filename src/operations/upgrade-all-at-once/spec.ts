import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { openMachines } from '../../runs/reach/open-run-nodes.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../rolling-upgrade/options.ts';
import { rollingUpgradeSpec } from '../rolling-upgrade/spec.ts';
import { lockAroundOutage } from './lock.ts';
import { allAtOnce } from './procedure.ts';
import { allAtOnceTexts } from './texts.ts';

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
